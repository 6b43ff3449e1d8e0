using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests jobs whose database driver reports a canceled statement with its own exception.</summary>
public sealed class CanceledStatementTests
{
    private const string Job = "report";

    private static readonly JobSchedule Daily = JobSchedule.Every(TimeSpan.FromDays(1));
    private static readonly JobRetry OneRetry = new() { MaxRetries = 1 };
    private static readonly JobRetry OneMinute = new() { TimeLimit = TimeSpan.FromMinutes(1), MaxRetries = 0 };

    public static TheoryData<string> CanceledStatements => ["0", "3980", "wrapped 0", "wrapped 3980"];

    public static TheoryData<string> OtherErrors => ["2627", "1205", "wrapped 2627", "broken connection"];

    [Theory]
    [MemberData(nameof(CanceledStatements))]
    public void A_cron_job_with_one_retry_survives_three_handovers(string error) => Deployment.Run(async cluster =>
    {
        var statement = new Statement(error);
        var schedule = JobSchedule.Cron(cluster.DailyIn(2));
        await cluster.StartAsync(Add);

        var stopped = await HandOverThreeTimesAsync(cluster, statement, Add);
        await statement.UntilCompletedAsync(1);

        var state = await StateAsync(cluster);
        Assert.Equal("done", state.LastRuns[^1].Outcome);
        Assert.Empty(state.UnfinishedRuns);
        AssertNoFailureIsLogged(stopped);

        void Add(ElectionBuilder election) => election.AddLeaderJob(Job, schedule, statement.RunAsync, OneRetry);
    });

    [Fact]
    public void A_partitioned_job_with_one_retry_survives_three_handovers() => Deployment.Run(async cluster =>
    {
        var statement = new Statement("0");
        var schedule = JobSchedule.Cron(cluster.DailyIn(2));
        await cluster.StartAsync(Add);

        var stopped = await HandOverThreeTimesAsync(cluster, statement, Add);
        await statement.UntilCompletedAsync(2);

        AssertNoFailureIsLogged(stopped);

        void Add(ElectionBuilder election) =>
            election.AddPartitionedJob(Job, schedule, 2, statement.RunAsync, retry: OneRetry);
    });

    [Fact]
    public void A_migration_step_is_interrupted_by_a_handover() => Deployment.Run(async cluster =>
    {
        var statement = new Statement("wrapped 0");
        await cluster.StartAsync(Add);

        var stopped = await HandOverThreeTimesAsync(cluster, statement, Add);
        await statement.UntilCompletedAsync(1);
        await cluster.Replicas[0].WaitForAsync();

        AssertNoFailureIsLogged(stopped);

        void Add(ElectionBuilder election) =>
            election.ListenFirst().AddMigrations<IServiceProvider>((_, token) => statement.ExecuteAsync(token), "v1");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_FinishOnHandover_Resigning_or_the_drain_limit_interrupts_a_statement(bool usesResigning) =>
        Deployment.Run(async cluster =>
        {
            var statement = new Statement("0");
            await cluster.StartAsync(Add);

            var stopped = await HandOverThreeTimesAsync(cluster, statement, Add);
            await statement.UntilCompletedAsync(1);

            AssertNoFailureIsLogged(stopped);

            void Add(ElectionBuilder election) => election.AddLeaderJob(
                Job,
                Daily,
                (context, token) => statement.ExecuteAsync(usesResigning ? context.Leadership.Resigning : token),
                OneRetry with { FinishOnHandover = true });
        });

    [Theory]
    [MemberData(nameof(CanceledStatements))]
    public void After_CancelJobAsync_no_error_is_logged(string error) => Deployment.Run(async cluster =>
    {
        var statement = new Statement(error);
        var replica = await cluster.StartAsync(election => election.AddLeaderJob(Job, Daily, statement.RunAsync));
        await statement.UntilRunningAsync();

        Assert.True(await replica.Node.CancelJobAsync(Job));
        await cluster.DelayAsync(5);

        Assert.Equal("canceled", Assert.Single((await StateAsync(cluster)).LastRuns).Outcome);
        AssertNoFailureIsLogged([replica]);
    });

    [Theory]
    [MemberData(nameof(CanceledStatements))]
    [InlineData("wrapped cancellation")]
    public void At_its_time_limit_a_run_fails_with_an_error_that_names_the_limit(string error) =>
        Deployment.Run(async cluster =>
        {
            var run = await RunPastTimeLimitAsync(cluster, error);

            Assert.Equal("failed", run.Outcome);
            Assert.StartsWith("The run exceeded its time limit of 60 s.", run.Error, StringComparison.Ordinal);
        });

    [Theory]
    [MemberData(nameof(OtherErrors))]
    public void At_the_time_limit_another_error_keeps_its_text(string error) => Deployment.Run(async cluster =>
    {
        var run = await RunPastTimeLimitAsync(cluster, error);

        AssertFailedWith(error, run);
    });

    [Theory]
    [MemberData(nameof(OtherErrors))]
    public void In_a_handover_another_error_stays_a_failure(string error) => Deployment.Run(async cluster =>
    {
        var statement = new Statement(error);
        var old = await cluster.StartAsync(election => election.AddLeaderJob(Job, Daily, statement.RunAsync));
        await statement.UntilRunningAsync();

        await cluster.StopAsync(old);
        await cluster.StartAsync(_ => { }, "Observer=true");

        AssertFailedWith(error, Assert.Single((await StateAsync(cluster)).LastRuns));
        Assert.Single(old.Log, IsFailure);
    });

    [Fact]
    public void A_statement_that_the_job_cancels_in_a_term_that_continues_is_a_failure() =>
        Deployment.Run(async cluster =>
        {
            var statement = new Statement("0");
            using var ownLimit = new CancellationTokenSource(TimeSpan.FromSeconds(10), Poll.Clock);
            var replica = await cluster.StartAsync(election =>
                election.AddLeaderJob(Job, Daily, (_, _) => statement.ExecuteAsync(ownLimit.Token), OneMinute));

            await cluster.DelayAsync(20);

            AssertFailedWith("0", Assert.Single((await StateAsync(cluster)).LastRuns));
            Assert.Single(replica.Log, IsFailure);
        });

    /// <summary>Replaces the only replica while the statement runs, and returns the stopped replicas.</summary>
    private static async Task<List<Replica>> HandOverThreeTimesAsync(
        Deployment cluster, Statement statement, Action<ElectionBuilder> add)
    {
        List<Replica> stopped = [];
        for (var handover = 0; handover < 3; handover++)
        {
            await statement.UntilRunningAsync();
            stopped.Add(cluster.Replicas.Single());
            await cluster.RollAsync(add);
        }

        Assert.True(statement.Canceled >= 3, $"Only {statement.Canceled} statements were canceled.");
        return stopped;
    }

    private static async Task<PastRun> RunPastTimeLimitAsync(Deployment cluster, string error)
    {
        var statement = new Statement(error);
        await cluster.StartAsync(election => election.AddLeaderJob(Job, Daily, statement.RunAsync, OneMinute));
        await cluster.DelayAsync(70);
        return Assert.Single((await StateAsync(cluster)).LastRuns);
    }

    private static async Task<JobState> StateAsync(Deployment cluster) => (await cluster.Replicas[0].StateAsync(Job))!;

    private static void AssertFailedWith(string error, PastRun run)
    {
        Assert.Equal("failed", run.Outcome);
        Assert.StartsWith(SqlServerError.Create(error).Message, run.Error, StringComparison.Ordinal);
    }

    private static void AssertNoFailureIsLogged(List<Replica> replicas) =>
        Assert.DoesNotContain(replicas.SelectMany(replica => replica.Log), IsFailure);

    private static bool IsFailure(string line) => line.Contains("failed in term", StringComparison.Ordinal);

    /// <summary>Takes ten minutes, and throws an error of <see cref="SqlServerError"/> if it is canceled.</summary>
    private sealed class Statement(string error)
    {
        private static readonly TimeSpan Duration = TimeSpan.FromMinutes(10);

        private int _running;
        private int _completed;

        public int Canceled { get; private set; }

        public Task RunAsync(JobContext _, CancellationToken token) => ExecuteAsync(token);

        public async Task ExecuteAsync(CancellationToken token)
        {
            _running++;
            await Poll.Clock.PauseAsync(Duration, token);
            _running--;
            if (token.IsCancellationRequested)
            {
                Canceled++;
                throw SqlServerError.Create(error);
            }

            _completed++;
        }

        public Task UntilRunningAsync() => Poll.UntilAsync(() => _running > 0, "the statement runs", within: Duration);

        public Task UntilCompletedAsync(int count) =>
            Poll.UntilAsync(() => _completed == count, $"{count} statements complete", within: Duration * 3);
    }
}
