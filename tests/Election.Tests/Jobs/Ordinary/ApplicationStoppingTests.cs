using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Caching;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Jobs that leave on <c>ApplicationStopping</c>, which is canceled before their own token.</summary>
public sealed class ApplicationStoppingTests
{
    private static readonly JobSchedule Once = JobSchedule.Once("v1");

    private int _starts;

    [Theory]
    [InlineData("returns", "interrupted done")]
    [InlineData("throws", "interrupted done")]
    [InlineData("finishes on a handover", "done")]
    public void A_run_that_leaves_on_the_token_is_repeated_once_by_the_next_leader(string kind, string expected) =>
        Deployment.Run(async deployment =>
        {
            var retry = new JobRetry { FinishOnHandover = kind == "finishes on a handover" };
            var old = await deployment.StartAsync(Add);
            var next = await deployment.StartAsync(Add);

            await StopSlowlyAsync(deployment, old);

            var runs = (await next.StateAsync("import"))!.LastRuns;
            Assert.Equal(expected, string.Join(' ', runs.Select(run => run.Outcome)));
            Assert.Equal(runs.Count, _starts);

            void Add(ElectionBuilder election) => election.AddLeaderJob("import", Once, RunAsync, retry);

            async Task RunAsync(JobContext context, CancellationToken token)
            {
                await ImportAsync(deployment, context);
                if (kind == "throws")
                    LifetimeOf(context.Services).ApplicationStopping.ThrowIfCancellationRequested();
            }
        });

    [Fact]
    public void The_run_of_a_partition_is_repeated_too() => Deployment.Run(async deployment =>
    {
        var old = await deployment.StartAsync(Add);
        await deployment.DelayAsync(10);
        await deployment.StartAsync(Add);

        await StopSlowlyAsync(deployment, old);

        Assert.Equal(2, _starts);

        void Add(ElectionBuilder election) =>
            election.AddPartitionedJob("import", Once, 1, (context, _) => ImportAsync(deployment, context));
    });

    [Fact]
    public void What_a_cache_loader_returns_when_it_leaves_on_the_token_is_not_shared() =>
        Deployment.Run(async deployment =>
        {
            var redis = new SimulatedRedis(SimulatedWorld.Running!.Clock, new Random(1));
            var old = await deployment.StartAsync(Add);
            var next = await deployment.StartAsync(Add);
            var read = next.Host.Services.GetRequiredService<WarmCache<string>>().GetAsync().AsTask();

            await StopSlowlyAsync(deployment, old);

            Assert.Equal("all rows", await read);

            void Add(ElectionBuilder election)
            {
                election.Services.AddSingleton<ISharedValue>(redis);
                election.AddCacheWarming("catalog", TimeSpan.FromMinutes(10), LoadAsync);
            }

            async Task<string> LoadAsync(IServiceProvider services, CancellationToken token)
            {
                var stopping = LifetimeOf(services).ApplicationStopping;
                await Task.WhenAny(deployment.DelayAsync(2, stopping));
                return stopping.IsCancellationRequested ? "some rows" : "all rows";
            }
        });

    [Fact]
    public void A_host_that_never_stops_starts_no_run_and_leaves_its_jobs_to_another_node() =>
        Deployment.Run(async deployment =>
        {
            var schedule = JobSchedule.Every(TimeSpan.FromSeconds(5));
            var old = await deployment.StartAsync(election => election.AddJob("sync", schedule, () => _starts++));
            var next = await deployment.StartAsync(election => election.AddJob("sync", schedule, () => { }));

            LifetimeOf(old.Host.Services).StopApplication();
            await deployment.DelayAsync(36);

            Assert.Equal((1, true), (_starts, next.Node.IsLeader));
        });

    private static IHostApplicationLifetime LifetimeOf(IServiceProvider services) =>
        services.GetRequiredService<IHostApplicationLifetime>();

    /// <summary>Another callback of the token delays the host's stop, as one that drains requests does.</summary>
    private static async Task StopSlowlyAsync(Deployment deployment, Replica replica)
    {
        LifetimeOf(replica.Host.Services).StopApplication();
        await deployment.DelayAsync(3);
        await deployment.StopAsync(replica);
        await deployment.DelayAsync(120);
    }

    private async Task ImportAsync(Deployment deployment, JobContext context)
    {
        _starts++;
        await Task.WhenAny(deployment.DelayAsync(60, LifetimeOf(context.Services).ApplicationStopping));
    }
}
