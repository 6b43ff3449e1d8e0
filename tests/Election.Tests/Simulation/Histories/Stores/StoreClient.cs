namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The base class of simulated store clients. It provides requests with timeouts, membership and the ledger.
/// </summary>
internal abstract class StoreClient(Connection connection, Func<MemberRows> members, Func<Ledger> ledger, Func<DateTimeOffset> serverTime) : IElectionStore
{
    protected static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    public abstract string Kind { get; }

    protected Connection Connection => connection;

    protected TimeProvider Clock => connection.Host.Clock;

    public abstract ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken);

    public abstract ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken);

    public abstract ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken);

    public abstract IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken);

    public virtual async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken) =>
        await AskAsync("heartbeat", () => members().Beat(self, serverTime()), LongestWait, cancellationToken);

    public virtual async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        await AskAsync("list", () => members().List(), LongestWait, cancellationToken);

    public virtual async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        await AskAsync("leave", () => members().Remove(id), LongestWait, cancellationToken);

    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never removes members.");

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(string election, string prefix, CancellationToken cancellationToken) =>
        await AskAsync("read", () => ledger().Read(prefix), LongestWait, cancellationToken);

    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
        await AskAsync("write", () => ledger().Write(term, key, value), LongestWait, cancellationToken);

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never appends to a log.");

    public ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never reads a log.");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Sends a request and waits at most <paramref name="bound"/>. A response that arrives later is passed to
    /// <paramref name="late"/>.
    /// </summary>
    protected Task<T> AskAsync<T>(
        string what, Func<T> atServer, TimeSpan bound, CancellationToken cancellationToken, Action<T>? late = null) =>
        AskAsync<T>(what, answer => answer.Give(atServer()), bound, cancellationToken, late);

    /// <summary>
    /// Sends a request to which the server may respond later, and waits at most <paramref name="bound"/>.
    /// </summary>
    protected async Task<T> AskAsync<T>(
        string what, Action<IAnswer<T>> atServer, TimeSpan bound, CancellationToken cancellationToken, Action<T>? late = null)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var unanswered = connection.AskAsync<T>(what, atServer);
        try
        {
            return await unanswered.WaitAsync(bound, Clock, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new StoreUnavailableException($"{what} timed out after {bound.TotalMilliseconds} ms");
        }
        finally
        {
            if (!unanswered.IsCompleted)
                _ = LateAsync(unanswered, late);
        }
    }

    private static async Task LateAsync<T>(Task<T> answer, Action<T>? late)
    {
        try
        {
            var result = await answer;
            late?.Invoke(result);
        }
        catch (StoreUnavailableException)
        {
            // The caller is no longer waiting.
        }
        catch (StaleTermException)
        {
            // The write was rejected, and the caller is no longer waiting.
        }
    }
}
