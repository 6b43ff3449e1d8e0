using AspireElection.Hosting;
using AspireElection.Stores;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>
/// The base class of tests in which a node may end its process. The hosts have default options, and their store counts
/// as one that outlives a process. The tests share the exit code, so they must run alone.
/// </summary>
public abstract class ExitTests : SimulatedHostTests
{
    private readonly List<Replica> _replicas = [];

    private protected Journal Journal { get; } = new();

    private protected InterceptedStore Server => field ??= new(Store);

    /// <summary>Work that ignores its cancellation token awaits this task, which completes after the test.</summary>
    private protected TaskCompletionSource Unblocked { get; } = new();

    private protected static bool IsStopping(Replica replica) => LifetimeOf(replica).ApplicationStopping
        .IsCancellationRequested;

    private protected static bool HasStopped(Replica replica) => LifetimeOf(replica).ApplicationStopped
        .IsCancellationRequested;

    private protected static Task UntilLeaderAsync(Replica replica) =>
        Poll.UntilAsync(() => replica.Node.IsLeader, $"{replica.Node.Id.NodeId} leads");

    private protected static void AssertLogged(Replica replica, string text) =>
        Assert.Contains(replica.Log, line => line.Contains(text, StringComparison.Ordinal));

    private protected static void AssertNotLogged(Replica replica, string text) =>
        Assert.DoesNotContain(replica.Log, line => line.Contains(text, StringComparison.Ordinal));

    private protected void RunNodes(Func<Task> test) => World.RunHosts(async () =>
    {
        Environment.ExitCode = 0;
        try
        {
            await test();
        }
        finally
        {
            Unblocked.TrySetResult();
            foreach (var replica in _replicas)
                await replica.DisposeAsync();

            Environment.ExitCode = 0;
        }
    }, TimeSpan.FromHours(1));

    private protected Task DelayAsync(double seconds) => World.DelayAsync(TimeSpan.FromSeconds(seconds));

    private protected Replica Build(string node, Action<ElectionBuilder> add, IElectionStore? store = null)
    {
        var defaults = new ElectionOptions();
        var replica = new Replica(node, store ?? new ExternalStore(Server), add, options =>
        {
            options.LeaseDuration = defaults.LeaseDuration;
            options.DrainLimit = defaults.DrainLimit;
        });
        _replicas.Add(replica);
        return replica;
    }

    /// <summary>Starts a host that stops when the application is asked to, as with <c>RunAsync</c>.</summary>
    private protected async Task<Replica> RunAsync(
        string node, Action<ElectionBuilder> add, IElectionStore? store = null)
    {
        var replica = await Build(node, add, store).StartAsync();
        _ = StopOnRequestAsync(replica);
        await DelayAsync(1);
        return replica;
    }

    /// <summary>Lets the leader's renewals fail until its term has expired.</summary>
    private protected async Task ExpireAsync(Replica leader)
    {
        var leadership = leader.Node.Leadership!;
        Server.OnRenew = (_, _) => throw new StoreUnavailableException("The server is unreachable.");
        await Poll.UntilAsync(() => !leadership.IsTrusted, "the term expires");
        Server.OnRenew = null;
    }

    private protected static async Task StopOnRequestAsync(Replica replica)
    {
        var requested = new TaskCompletionSource();
        await using var registration = LifetimeOf(replica).ApplicationStopping.Register(requested.SetResult);
        await requested.Task;
        await Task.Yield();
        await replica.Host.StopAsync();
        // This is what the host's disposal does to the election. The test still needs the host's services.
        await replica.Node.DisposeAsync();
    }

    private protected static IHostApplicationLifetime LifetimeOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<IHostApplicationLifetime>();

    private protected sealed class Worker(Func<CancellationToken, Task> execute) : BackgroundService
    {
        private Task? _work;

        // The base class would start the work on the thread pool, outside the simulation.
        public override Task? ExecuteTask => _work;

        private CancellationTokenSource? Stopping { get; set; }

        public override Task StartAsync(CancellationToken cancellationToken)
        {
            Stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            _work = ExecuteAsync(Stopping.Token);
            return Task.CompletedTask;
        }

        public override Task StopAsync(CancellationToken cancellationToken)
        {
            Stopping!.Cancel();
            return Task.CompletedTask;
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => execute(stoppingToken);
    }

    private sealed class ExternalStore(IElectionStore store) : DelegatingStore("external"), IStoreCapabilities
    {
        public override string Promise => store.Promise;

        StoreCapabilities IStoreCapabilities.Capabilities { get; } = new() { MaxPartitions = 16 };

        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult(store);
    }
}
