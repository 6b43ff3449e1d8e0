using AspireElection.Stores.Files;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Workers;
using AspireElection.Timing;

namespace AspireElection.Tests.Page;

/// <summary>
/// The base class of the page tests. It creates stores, workers and pages, and disposes them after each test.
/// </summary>
public abstract class PageTestBase : IAsyncLifetime
{
    protected const string Election = "leader-election-demo";
    protected const string PageToken = "the page's own token";
    protected const string WorkersToken = "the workers' own token";

    private readonly LockFolder _folder = new();
    private readonly Stack<IAsyncDisposable> _owned = new();

    protected string Folder => _folder.Path;

    /// <summary>
    /// The file store that the workers use. The election page uses it too, unless the test supplies another store.
    /// </summary>
    protected IElectionStore Files => field ??= Own(new FileStore(Folder, BootClock.Instance));

    protected IElectionStore Memory => field ??= Own(new InProcessStore(BootClock.Instance));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in _owned)
            await owned.DisposeAsync();
        _folder.Dispose();
    }

    protected static async Task<Term> LeadAsync(IElectionStore store, string node = "n1") =>
        (await store.AcquireAsync(
            new Candidacy(Election, new CandidateId(node, "1"), TimeSpan.FromMinutes(1)), default)).Term;

    protected async Task JoinAsync(string node, string? address = null, IElectionStore? store = null) =>
        await (store ?? Files).HeartbeatAsync(
            new Member(Election, new CandidateId(node, "1"), Role.Follower, 0, address, 0), default);

    private protected async Task<WorkerInProcess> LeaderAsync(
        string flags = "--node-id n1", params string[] variables) =>
        Own(await WorkerInProcess.StartLeaderAsync($"--lock-dir \"{Folder}\" {flags}", variables));

    /// <summary>
    /// Starts a worker process that accepts failover tests from the page that <see cref="AdminDashboardAsync"/> starts.
    /// </summary>
    private protected WorkerProcess StartWorker(string node, string leaseDuration = "10s") =>
        Own(new WorkerProcess(
            $"--lock-dir \"{Folder}\" --node-id {node} --lease-duration {leaseDuration}",
            $"ELECTION_ADMIN_TOKEN={WorkersToken}"));

    private protected async Task<DashboardInProcess> DashboardAsync(
        IElectionStore? store = null, params string[] variables) =>
        Own(await DashboardInProcess.StartAsync(Folder, store, variables));

    private protected Task<DashboardInProcess> AdminDashboardAsync(
        IElectionStore? store = null, params string[] variables) => DashboardAsync(
        store, [$"DASHBOARD_ADMIN_TOKEN={PageToken}", $"ELECTION_ADMIN_TOKEN={WorkersToken}", .. variables]);

    protected T Own<T>(T owned)
        where T : IAsyncDisposable
    {
        _owned.Push(owned);
        return owned;
    }
}
