using AspireElection.Stores;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The base class of simulated store clients. It provides requests with timeouts, membership and the ledger.
/// </summary>
internal abstract class StoreClient(
    Connection connection,
    Func<string, MemberRows> members,
    Func<string, Ledger> ledger,
    Func<DateTimeOffset> serverTime)
    : IElectionStore, IStoreCapabilities
{
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public abstract string Kind { get; }

    /// <summary>
    /// The store's capabilities are fixed, so that a simulated history does not depend on which real stores the test
    /// process has used.
    /// </summary>
    public StoreCapabilities Capabilities { get; protected init; } = new();

    protected Connection Connection => connection;

    protected TimeProvider Clock => connection.Host.Clock;

    public abstract ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken);

    public abstract ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken);

    public abstract ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken);

    public abstract IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken);

    public virtual async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(
        Member self, CancellationToken cancellationToken) =>
        await RequestAsync(
            "heartbeat", () => members(self.Election).Heartbeat(self, serverTime()), RequestTimeout, cancellationToken);

    public virtual async ValueTask<IReadOnlyList<Member>> ListAsync(
        string election, CancellationToken cancellationToken) =>
        await RequestAsync("list", () => members(election).List(), RequestTimeout, cancellationToken);

    public virtual async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        await RequestAsync("leave", () => members(election).Remove(id), RequestTimeout, cancellationToken);

    public async ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        await RequestAsync(
            "remove stale members",
            () => members(election).RemoveOlderThan(serverTime() - nodeTimeout),
            RequestTimeout,
            cancellationToken);

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken) =>
        await RequestAsync("read", () => ledger(election).Read(prefix), RequestTimeout, cancellationToken);

    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
        await RequestAsync(
            "write", () => ledger(term.Election).Write(term, key, value), RequestTimeout, cancellationToken);

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never appends to a log.");

    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never reads a log.");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Sends a request and waits at most <paramref name="timeout"/>. A response that arrives later is passed to
    /// <paramref name="onLateResponse"/>.
    /// </summary>
    protected Task<T> RequestAsync<T>(
        string operation,
        Func<T> atServer,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Action<T>? onLateResponse = null) =>
        RequestAsync<T>(
            operation, responder => responder.Respond(atServer()), timeout, cancellationToken, onLateResponse);

    /// <summary>
    /// Sends a request to which the server may respond later, and waits at most <paramref name="timeout"/>.
    /// </summary>
    protected async Task<T> RequestAsync<T>(
        string operation,
        Action<IResponder<T>> atServer,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Action<T>? onLateResponse = null)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var response = connection.RequestAsync<T>(operation, atServer);
        try
        {
            return await response.WaitAsync(timeout, Clock, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new StoreUnavailableException($"{operation} timed out after {timeout.TotalMilliseconds} ms");
        }
        finally
        {
            if (!response.IsCompleted)
                _ = ObserveLateResponseAsync(response, onLateResponse);
        }
    }

    private static async Task ObserveLateResponseAsync<T>(Task<T> response, Action<T>? onLateResponse)
    {
        try
        {
            var result = await response;
            onLateResponse?.Invoke(result);
        }
        catch (StoreUnavailableException)
        {
            // The request failed after the caller had stopped waiting for it, so the error is ignored.
        }
        catch (StaleTermException)
        {
            // The write was rejected, and the caller is no longer waiting.
        }
    }
}
