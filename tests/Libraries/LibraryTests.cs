using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Libraries;

/// <summary>Runs a library on two hosts, and checks what <c>docs/guides/hosted-services.md</c> says of all.</summary>
/// <remarks>Tests run one at a time, because the exit code and some state of the libraries are static.</remarks>
public abstract class LibraryTests : IAsyncLifetime
{
    protected const string JobsCheck = "election shop jobs";

    internal static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    // Libraries keep the logger factory in static fields, so it must outlive every host.
    private static readonly ILoggerFactory s_logs =
        LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole());

    private readonly ConcurrentQueue<string> _runs = new();
    private readonly List<Node> _nodes = [];
    private IElectionStore _store = new InProcessStore();

    /// <summary>Gets how many runs take at least a second, in which a library that still ran would show up.</summary>
    protected virtual int Streak => 15;

    /// <summary>Gets the configuration of the hosts that start next.</summary>
    protected Dictionary<string, string?> Settings { get; } = [];

    protected bool StartsOncePerProcess { get; set; }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        _nodes.ForEach(node => node.Work.Finish.TrySetResult());
        foreach (var node in Enumerable.Reverse(_nodes))
            await node.DisposeAsync();
        await _store.DisposeAsync();
        Environment.ExitCode = 0;
    }

    [Fact]
    public async Task Work_runs_only_on_the_leader_and_moves_to_the_successor_in_a_handover()
    {
        var (first, second) = await StartAsync();
        await UntilOnlyWorkerAsync(first);
        Assert.DoesNotContain(second.Work.Node, _runs);

        await HandOverAsync(first, second);
        await UntilOnlyWorkerAsync(second);

        Assert.DoesNotContain(first.Work.Node, _runs.SkipWhile(node => node == first.Work.Node));
        Assert.False(first.Stopped.IsCompleted);
    }

    [Fact]
    public async Task Work_stops_after_a_lost_lease_and_runs_on_the_successor()
    {
        var (first, second) = await EndFirstTermAsync(losesLease: true);

        await UntilOnlyWorkerAsync(second);

        Assert.False(first.Stopped.IsCompleted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_StartsOncePerProcess_the_former_leader_stops_with_exit_code_1(bool losesLease)
    {
        StartsOncePerProcess = true;

        var (first, second) = await EndFirstTermAsync(losesLease);

        await first.Stopped.WaitAsync(Limit);
        Assert.Equal(1, Environment.ExitCode);
        await UntilOnlyWorkerAsync(second);
    }

    /// <summary>Registers the library inside <c>AddHostedServices</c>.</summary>
    protected abstract void Register(IServiceCollection services);

    /// <summary>Configures the library after the host has been built.</summary>
    protected virtual void Configure(IServiceProvider services)
    {
    }

    /// <summary>Enqueues or publishes one piece of work, if the library has no schedule.</summary>
    protected virtual Task SubmitAsync(Node node) => Task.CompletedTask;

    protected async Task<(Node Leader, Node Follower)> StartAsync()
    {
        var first = await StartNodeAsync("first");
        if (_store is TestElection test)
            await test.LeadAsync(first.Candidate).WaitAsync(Limit);
        await UntilAsync("the first node leads", () => first.Candidate.IsLeader);
        return (first, await StartNodeAsync("second"));
    }

    /// <summary>Returns the first node after it has worked, been replaced and become the leader again.</summary>
    protected async Task<Node> StartSecondTermAsync(bool losesLease)
    {
        var (first, second) = await EndFirstTermAsync(losesLease);
        await UntilOnlyWorkerAsync(second);
        if (_store is TestElection test)
            await test.LeadAsync(first.Candidate).WaitAsync(Limit);
        else
            await HandOverAsync(second, first);
        return first;
    }

    protected async Task AssertSecondTermWorksAsync(bool losesLease)
    {
        var first = await StartSecondTermAsync(losesLease);
        await UntilOnlyWorkerAsync(first);
        Assert.Equal(HealthStatus.Healthy, (await first.CheckAsync(JobsCheck)).Status);
    }

    protected async Task HandOverAsync(Node leader, Node successor)
    {
        // After ResignAsync, a node would not campaign for a whole lease duration, which would delay its second term.
        successor.SetStandby(false);
        leader.SetStandby(true);
        await UntilAsync("the successor leads", () => successor.Candidate.IsLeader);
    }

    /// <summary>Submits work on every running node until one has done a <see cref="Streak"/> of runs alone.</summary>
    protected Task UntilOnlyWorkerAsync(Node worker)
    {
        var earlier = _runs.Count;
        return UntilAsync($"only the {worker.Work.Node} node works", async () =>
        {
            foreach (var node in _nodes.Where(node => !node.Stopped.IsCompleted))
                await SubmitAsync(node).WaitAsync(Limit);
            return _runs.Skip(earlier).Reverse().TakeWhile(node => node == worker.Work.Node).Count() >= Streak;
        });
    }

    protected Task UntilHealthAsync(Node node, string check, HealthStatus status) =>
        UntilAsync($"'{check}' is {status}", async () => (await node.CheckAsync(check)).Status == status);

    protected Task UntilAsync(string expected, Func<bool> condition) =>
        UntilAsync(expected, () => Task.FromResult(condition()));

    private async Task UntilAsync(string expected, Func<Task<bool>> condition)
    {
        var elapsed = Stopwatch.StartNew();
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await condition())
        {
            Assert.True(
                elapsed.Elapsed < Limit,
                $"Timed out waiting until {expected}. The last runs were on: {string.Join(' ', _runs.TakeLast(20))}");
            await poll.WaitForNextTickAsync();
        }
    }

    private async Task<(Node Former, Node Successor)> EndFirstTermAsync(bool losesLease)
    {
        var test = losesLease ? new TestElection() : null;
        _store = test ?? _store;
        var (first, second) = await StartAsync();
        await UntilOnlyWorkerAsync(first);
        if (test is null)
        {
            await HandOverAsync(first, second);
        }
        else
        {
            await test.LoseAsync(first.Candidate).WaitAsync(Limit);
            await test.LeadAsync(second.Candidate).WaitAsync(Limit);
        }

        return (first, second);
    }

    private async Task<Node> StartNodeAsync(string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(Settings);
        builder.Services.AddSingleton(s_logs).AddSingleton(new Work(name, _runs));
        builder.AddElection("shop", options =>
            {
                options.NodeId = name;
                // A stall of the machine must not end a term.
                options.LeaseDuration = TimeSpan.FromMinutes(1);
            })
            .UseStore(_store)
            .AddHostedServices(Register, options => options.StartsOncePerProcess = StartsOncePerProcess);
        var host = builder.Build();
        Configure(host.Services);
        await host.StartAsync().WaitAsync(Limit);
        _nodes.Add(new Node(host));
        return _nodes[^1];
    }
}
