using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Xunit.Sdk;

namespace AspireElection.Tests.Page;

/// <summary>One topology of three workers and one browser, shared by the tests of a collection.</summary>
public abstract class ElectionRun(string store, string leaseDuration) : IAsyncLifetime
{
    private const string WorkersToken = "token-of-the-workers-of-a-test";
    private const string PageToken = "token-of-the-page-of-a-test";
    private RunningTopology? topology;
    private Chromium? chromium;

    /// <summary>
    /// The skip exception thrown during startup. xUnit fails the tests of a fixture that throws one, so it is rethrown
    /// when a test uses the fixture.
    /// </summary>
    private SkipException? skip;

    internal string Store => store;

    internal RunningTopology Topology => skip is null ? topology! : throw skip;

    internal Chromium Chromium => skip is null ? chromium! : throw skip;

    /// <summary>The read-only address of the election page.</summary>
    internal Uri Page => Topology.Application.GetEndpoint("dashboard", "http");

    internal Uri AdminLink => new(Page, $"/admin?token={PageToken}");

    public async ValueTask InitializeAsync()
    {
        // The AppHost runs in this process, and the workers inherit its environment.
        Environment.SetEnvironmentVariable("LEASE_DURATION", leaseDuration);
        Environment.SetEnvironmentVariable("ELECTION_ADMIN_TOKEN", WorkersToken);
        Environment.SetEnvironmentVariable("DASHBOARD_ADMIN_TOKEN", PageToken);
        try
        {
            var args = MachineServers.Prefer(["--store", store]);
            chromium = await Chromium.StartAsync();
            topology = await RunningTopology.StartAsync(args);
            await topology.Application.ResourceNotifications.WaitForResourceHealthyAsync("dashboard")
                .WaitAsync(Wait.Startup);
        }
        catch (SkipException unavailable)
        {
            skip = unavailable;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Waits until all three workers agree on the leader, so that a test is unaffected by the previous one.
    /// </summary>
    internal Task<IReadOnlyList<ElectionView>> AgreeAsync(long afterTerm = 0) =>
        Topology.WaitForAgreementAsync(replicas: 3, afterTerm);

    internal Task<ElectionPage> OpenAsync(
        int width = 1280, ColorScheme scheme = ColorScheme.Light, bool script = true, string? initScript = null) =>
        ElectionPage.OpenAsync(Chromium, Page, width, scheme, script, initScript);

    /// <summary>
    /// Opens the live election page and waits until it shows the leader, all members and, for an admin, the failover
    /// test forms.
    /// </summary>
    internal async Task<ElectionPage> OpenSettledAsync(
        int width = 1280, ColorScheme scheme = ColorScheme.Light, bool admin = true)
    {
        var views = await AgreeAsync();
        var page = await ElectionPage.OpenAsync(Chromium, admin ? AdminLink : Page, width, scheme, script: true);
        if (admin) await AspireRun.Expect(page.Page.Locator(".drills form").First).ToBeVisibleAsync();
        await page.WaitForCurrentStateAsync("the leader and all members are shown", s =>
            s.Leader == views.Single(v => v.IsLeader).NodeId &&
            views.All(v => s.Board.Contains(v.NodeId, StringComparison.Ordinal)));
        return page;
    }

    /// <summary>Stops or starts the store's server with the command that the Aspire dashboard uses.</summary>
    internal async Task CommandServerAsync(string command)
    {
        var server = await Topology.Application.ResourceNotifications.WaitForResourceAsync(store, _ => true)
            .WaitAsync(TimingBounds.Generous);
        var result = await Topology.Application.ResourceCommands.ExecuteCommandAsync(server.ResourceId, command);
        Assert.True(result.Success, result.Message);
    }

    /// <summary>
    /// Sends a signal to a worker replica. Its parent process is signaled first, because the parent would otherwise
    /// react to the replica being stopped or killed.
    /// </summary>
    internal async Task SignalAsync(int signal, string replica)
    {
        var started = await Topology.ProcessIdAsync("worker", replica);
        LinuxProcess.Send([started, .. LinuxProcess.GetDescendants(started)], signal);
    }

    /// <summary>Returns the store's server process and its children, without the wrapper script.</summary>
    internal async Task<IReadOnlyList<int>> ServerProcessesAsync() =>
        LinuxProcess.GetDescendants(await Topology.ProcessIdAsync(store));

    public async ValueTask DisposeAsync()
    {
        if (chromium is not null) await chromium.DisposeAsync();
        if (topology is not null) await topology.DisposeAsync();
        (chromium, topology) = (null, null);
    }
}

/// <summary>
/// Runs the workers on Redis. The lease duration is longer on a busy machine, where a stall would outlast a short lease
/// and replace the leader during a test. The pictures in the docs also need that default.
/// </summary>
public sealed class RedisRun() : ElectionRun("redis", TimingBounds.Enforced && !Screenshot.IsRequested ? "2s" : "10s");

/// <summary>
/// Runs the workers on Redis with a short lease duration, for tests that wait for the lease to expire.
/// </summary>
public sealed class ShortLeaseRedisRun() : ElectionRun("redis", "2s");

public sealed class PostgresRun() : ElectionRun("postgres", "2s");

[CollectionDefinition("redis")]
public sealed class RedisTestGroup : ICollectionFixture<RedisRun>;

[CollectionDefinition("redis with a short lease")]
public sealed class ShortLeaseRedisTestGroup : ICollectionFixture<ShortLeaseRedisRun>;

[CollectionDefinition("postgres")]
public sealed class PostgresTestGroup : ICollectionFixture<PostgresRun>;
