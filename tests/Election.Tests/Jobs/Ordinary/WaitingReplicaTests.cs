using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Rolls out replicas that await a job before their host starts, while an operator stops that job.</summary>
public sealed class WaitingReplicaTests
{
    private int _ticks;
    private int _starts;
    private bool _hangs = true;

    public static MatrixTheoryData<string, bool> Rollouts => new(["index", "warm"], [true, false]);

    [Theory]
    [MemberData(nameof(Rollouts))]
    public void A_canceled_job_stops_the_rollout_but_not_the_old_work_until_it_is_requested(
        string awaited, bool oldHasJob) => Deployment.Run(async cluster =>
    {
        var old = await cluster.StartAsync(election => AddOld(election, oldHasJob));
        var (waiting, started) = cluster.StartWaiting(election => AddNew(cluster, election), awaited);
        await UntilStartsAsync(1);

        Assert.True(await old.Node.CancelJobAsync("index"));
        await AssertOldWorkKeepsRunningAsync(cluster, old);
        Assert.Contains(waiting.Log, line => line.Contains("was canceled, and runs again only on request"));

        _hangs = false;
        await old.Node.RunJobAsync("index");
        await started.WaitAsync(TimeSpan.FromMinutes(2), Poll.Clock);
        Assert.Equal(2, _starts);
    });

    [Fact]
    public void A_replica_whose_job_is_paused_yields_to_the_old_build() => Deployment.Run(async cluster =>
    {
        var old = await cluster.StartAsync(election => AddOld(election, hasJob: true));
        await old.Node.PauseJobAsync("index");
        var (_, started) = cluster.StartWaiting(election => AddNew(cluster, election), "index");
        await cluster.DelayAsync(10);

        await old.Node.ResignAsync();
        await AssertOldWorkKeepsRunningAsync(cluster, old);

        _hangs = false;
        await old.Node.ResumeJobAsync("index");
        await started.WaitAsync(TimeSpan.FromMinutes(2), Poll.Clock);
    });

    [Fact]
    public void A_canceled_run_does_not_undo_an_earlier_success_for_a_wait() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster);
        var old = await cluster.StartAsync(job.Add);
        await job.UntilAsync(1, 3);
        await old.Node.CancelJobAsync(Nights.Name);
        await cluster.DelayAsync(3);

        var (_, started) = cluster.StartWaiting(job.Add, Nights.Name);

        await started.WaitAsync(TimeSpan.FromSeconds(5), Poll.Clock);
    });

    [Fact, Suite(TestSuite.Slow)]
    public void In_random_rollouts_a_canceled_version_never_holds_back_the_old_work() =>
        Seeds.Run(2, seed => Deployment.Run(cluster => RollOutAsync(cluster, new SeededRandom(seed))));

    private async Task RollOutAsync(Deployment cluster, SeededRandom random)
    {
        _starts = 0;
        _hangs = true;
        var oldHasJob = random.NextBool(0.5);
        var old = await cluster.StartAsync(election => AddOld(election, oldHasJob));
        List<Task> started = [];
        for (var replicas = random.Next(1, 4); replicas > 0; replicas--)
        {
            var awaited = random.Pick("index", "warm");
            started.Add(cluster.StartWaiting(election => AddNew(cluster, election), awaited).Started);
            await cluster.DelayAsync(random.Between(0, 20));
        }

        await UntilStartsAsync(1);
        await cluster.DelayAsync(random.Between(0, 5));
        Assert.True(await old.Node.CancelJobAsync("index"));
        await cluster.DelayAsync(random.Between(0, 30));
        if (random.NextBool(0.5))
        {
            await cluster.StopAsync(old);
            await cluster.DelayAsync(random.Between(0, 60));
            old = await cluster.StartAsync(election => AddOld(election, oldHasJob));
        }

        await AssertOldWorkKeepsRunningAsync(cluster, old);
        _hangs = false;
        await old.Node.RunJobAsync("index");
        await Task.WhenAll(started).WaitAsync(TimeSpan.FromMinutes(3), Poll.Clock);
    }

    private async Task AssertOldWorkKeepsRunningAsync(Deployment cluster, Replica old)
    {
        await cluster.DelayAsync(45);
        var (term, ticks, starts) = (old.Node.Leadership?.Token, _ticks, _starts);
        await cluster.DelayAsync(120);
        Assert.Equal((term ?? -1, starts), (old.Node.Leadership?.Token, _starts));
        Assert.InRange(_ticks - ticks, 11, 13);
    }

    private Task UntilStartsAsync(int count) =>
        Poll.UntilAsync(() => _starts >= count, $"{count} starts", within: TimeSpan.FromMinutes(2));

    private void AddOld(ElectionBuilder election, bool hasJob)
    {
        if (hasJob)
            election.AddJob("index", JobSchedule.Once("v1"), () => { });

        election.AddJob("tick", JobSchedule.Every(TimeSpan.FromSeconds(10)), () => _ticks++);
    }

    private void AddNew(Deployment cluster, ElectionBuilder election) => election
        .AddLeaderJob("index", JobSchedule.Once("v2"), (_, token) =>
        {
            _starts++;
            return cluster.DelayAsync(_hangs ? 3600 : 1, token);
        })
        .AddJob("warm", JobSchedule.Once("v1"), () => { })
        .AddJob("tick", JobSchedule.Every(TimeSpan.FromSeconds(10)), () => _ticks++);
}
