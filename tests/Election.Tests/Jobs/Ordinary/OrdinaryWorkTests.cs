using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>
/// Takes imperfect work through rolling updates at random times. The checks know only what an operator sees: processed
/// items, attempts, and health.
/// </summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Slow)]
public sealed class OrdinaryWorkTests
{
    private const int Items = 100;

    private static readonly string[] s_kinds = ["once", "nightly", "manual", "service", "tenant job", "tenant service"];

    private int _processed;
    private int _attempts;

    public static MatrixTheoryData<string, string> Working => new(s_kinds, ["throws", "returns", "ignores", "wraps"]);

    public static MatrixTheoryData<string, string> Broken => new(s_kinds, ["fails after 15 s", "fails after 100 s"]);

    [Theory]
    [MemberData(nameof(Working))]
    public void Interrupted_work_is_finished_however_it_reacts_to_its_token(string kind, string manner) =>
        Deployment.Run(async cluster =>
        {
            await DeployTwiceAsync(cluster, kind, manner);
            await cluster.DelayAsync(150);

            Assert.InRange(_processed, Items, Items + 2);
            await cluster.AssertHealthyAsync();
        });

    [Theory]
    [MemberData(nameof(Broken))]
    [InlineData("once", "hangs")]
    [InlineData("nightly", "hangs")]
    [InlineData("manual", "hangs")]
    [InlineData("tenant job", "hangs")]
    public void Work_that_makes_no_progress_is_reported_by_every_probe(string kind, string manner) =>
        Deployment.Run(async cluster =>
        {
            await DeployTwiceAsync(cluster, kind, manner);
            await cluster.StopAsync(cluster.Replicas[0]);
            await cluster.DelayAsync(10 * 60);

            for (var probe = 0; probe < 10; probe++)
            {
                await cluster.AssertReportedAsync(cluster.Replicas[0], "'import'");
                await cluster.DelayAsync(13);
            }
        });

    private async Task DeployTwiceAsync(Deployment cluster, string kind, string manner)
    {
        var seed = SeedVariables.Read("FIRST_SEED", 0) + (ulong)(kind + manner).Sum(letter => letter);
        var add = Define(cluster, kind, manner);
        var (first, second) = (await cluster.StartAsync(add), await cluster.StartAsync(add));
        if (kind == "manual")
            await first.Node.RunJobAsync("import");
        await Poll.UntilAsync(() => _attempts > 0, "the work starts", within: TimeSpan.FromMinutes(3));
        await cluster.DelayAsync(new SeededRandom(seed).NextDouble() * 60);
        await cluster.RollAsync(add);
    }

    private Action<ElectionBuilder> Define(Deployment cluster, string kind, string manner)
    {
        var retry = new JobRetry { TimeLimit = TimeSpan.FromMinutes(3) };
        var schedule = kind == "once" ? JobSchedule.Once("v1")
            : kind == "manual" ? JobSchedule.Manual
            : JobSchedule.Cron(cluster.DailyIn(2));
        Func<CancellationToken, Task> work = token => WorkAsync(cluster, manner, token);
        return election =>
        {
            election.Services.AddSingleton(work);
            _ = kind switch
            {
                "service" => election.AddHostedService<QueueReader>(Declarations.EndsItsWork, "import"),
                "tenant service" => election.AddPartitionedService<QueueReader>(1, options => options.Name = "import"),
                "tenant job" => election.AddPartitionedJob("import", schedule, 1, (_, t) => work(t), retry: retry),
                _ => election.AddLeaderJob("import", schedule, (_, token) => work(token), retry),
            };
        };
    }

    private async Task WorkAsync(Deployment cluster, string manner, CancellationToken token)
    {
        _attempts++;
        if (manner == "hangs")
            await new TaskCompletionSource().Task;
        if (manner.StartsWith("fails", StringComparison.Ordinal))
        {
            await cluster.DelayAsync(manner == "fails after 15 s" ? 15 : 100, token);
            throw new TimeoutException("The server did not respond.");
        }

        for (; _processed < Items && !(manner == "returns" && token.IsCancellationRequested); _processed++)
        {
            if (manner == "wraps" && token.IsCancellationRequested)
                throw new IOException("The request failed.", new OperationCanceledException(token));
            await cluster.DelayAsync(1, manner == "throws" ? token : default);
        }
    }
}
