using AspireElection.Stores.Files;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The file store of one process. It runs the real <see cref="FileLease"/>, and each file operation is a simulated
/// request with latency.
/// </summary>
internal sealed class FolderClient : StoreClient, ILeaseFolder
{
    private readonly FolderServer _server;
    private readonly History _history;
    private readonly FileLease _lease;
    private readonly Observations _observations;
    private readonly List<Action> _listeners = [];
    private readonly HashSet<FolderFile> _locked = [];

    public FolderClient(FolderServer server, Connection connection, History history)
        : base(connection, _ => server.Members, _ => server.Ledger, () => server.UtcNow)
    {
        (_server, _history) = (server, history);
        _lease = new FileLease(this, connection.Host.Clock);
        _observations = new Observations(Kind, _lease.Watch);
    }

    public override string Kind => "file";

    public Connection Owner => Connection;

    public override async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        var grant = await _lease.AcquireAsync(candidacy, cancellationToken);
        _history.OnGranted(candidacy.Id.ToString(), grant.Term.Token, []);
        return grant;
    }

    public override ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
            _lease.RenewAsync(term, leaseDuration);

    public override ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) => _lease.ReleaseAsync(term);

    public override IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    public ValueTask<IReadOnlyList<string>> ListAsync(string extension) =>
        ExecuteAsync("list", () => _server.Names(extension));

    public ValueTask<bool> ExistsAsync(string name) =>
        ExecuteAsync("check for a file", () => _server.Find(name) is not null);

    public ValueTask<string?> ReadAsync(string name) => ExecuteAsync("read", () => _server.Find(name)?.Text);

    public async ValueTask<ILeaseFile?> CreateAsync(string name, bool locked = false)
    {
        var file = new FolderFile(this, name);
        // Other processes see the file lock as soon as the file exists. The operating system releases the lock when the
        // process exits.
        if (locked)
            _locked.Add(file);
        try
        {
            return await ExecuteAsync(locked ? "enter the queue" : "create the term", () => _server.Create(file))
                ? file
                : null;
        }
        catch (StoreUnavailableException)
        {
            // A failed open may leave the file behind, but not its lock.
            _locked.Remove(file);
            throw;
        }
    }

    public ValueTask<bool> IsLockedAsync(string name) =>
        ExecuteAsync("check for a lock", () => _server.Find(name) is { } file && file.Owner._locked.Contains(file));

    public async ValueTask ReplaceAsync(string name, string text) =>
        await ExecuteAsync("write the term", () => _server.Replace(new FolderFile(this, name) { Text = text }));

    public async ValueTask DeleteAsync(string name) =>
        await ExecuteAsync("withdraw the term", () => _server.Delete(name));

    public IDisposable Listen(Action changed)
    {
        _listeners.Add(changed);
        return new Subscription(() => _listeners.Remove(changed));
    }

    public void RestartListening()
    {
    }

    public void OnFolderChanged()
    {
        foreach (var listener in _listeners.ToArray())
            listener();
    }

    public async ValueTask WriteAsync(FolderFile file, string text) =>
        await ExecuteAsync("write the term", () => _server.Write(file, text));

    public void Close(FolderFile file)
    {
        if (_locked.Remove(file))
            _ = LeaveQueueAsync(file);
    }

    /// <summary>Executes a file operation. File operations have no timeout.</summary>
    private async ValueTask<T> ExecuteAsync<T>(string operation, Func<T> action) =>
        await RequestAsync(operation, action, Timeout.InfiniteTimeSpan, CancellationToken.None);

    private async Task LeaveQueueAsync(FolderFile file)
    {
        try
        {
            await ExecuteAsync("leave the queue", () => _server.Find(file.Name) == file && _server.Delete(file.Name));
        }
        catch (StoreUnavailableException)
        {
            // The waiter's queue file is no longer locked, so other candidates ignore it even though it was not
            // deleted.
        }
    }

    private sealed class Subscription(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}

/// <summary>A handle to a file, which stays valid even if its name is deleted or refers to another file.</summary>
internal sealed class FolderFile(FolderClient owner, string name) : ILeaseFile
{
    public FolderClient Owner => owner;

    public string Name => name;

    public string Text { get; set; } = string.Empty;

    public ValueTask WriteAsync(string text) => owner.WriteAsync(this, text);

    public void Dispose() => owner.Close(this);
}
