using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.InProcess;

/// <summary>
/// An in-memory election store for candidates in one process. Nothing is persisted. It is the reference implementation
/// of <see cref="IElectionStore"/>.
/// </summary>
/// <remarks>
/// All operations run on the caller's thread and synchronization context and use <paramref name="clock"/>, so a
/// simulation is deterministic for a given seed. Candidates compete by sharing one instance. Disposing it ends every
/// campaign and observation with an <see cref="ObjectDisposedException"/>.
/// </remarks>
/// <param name="clock">The clock that determines when leases expire and members become stale.</param>
/// <param name="dropped">
/// Called with the name of the election for each <see cref="Sighting"/> that is dropped because an observer is too
/// slow. Must not block.
/// </param>
public sealed class InProcessStore(TimeProvider clock, Action<string>? dropped = null)
    : IElectionStore, IStoreCapabilities
{
    static InProcessStore() =>
        StoreCapabilities.Declare(
            "memory", new() { LeaseEndsWithProcess = true, MaxPartitions = PartitionElections.MaxPartitions });

    /// <summary>Initializes a new instance that uses the system's boot clock.</summary>
    public InProcessStore()
        : this(BootClock.Instance)
    {
    }

    private readonly ConcurrentDictionary<string, Election> _elections = new(StringComparer.Ordinal);
    private volatile bool _disposed;

    /// <inheritdoc/>
    public string Kind => "memory";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= StoreCapabilities.OfKind(Kind) with { Clock = clock, ReadValueAsync = ReadValueAsync };

    /// <inheritdoc/>
    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        return GetElection(candidacy.Election).Lease.AcquireAsync(candidacy, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(term.Election).Lease.Renew(term, leaseDuration));
    }

    /// <inheritdoc/>
    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        GetElection(term.Election).Lease.Release(term);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        GetElection(election).Observers.ObserveAsync(election, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(self);
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(self.Election).Members.Heartbeat(self));
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(election).Members.List());
    }

    /// <inheritdoc/>
    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        GetElection(election).Members.Leave(id);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(election).Members.RemoveStale(nodeTimeout));
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(election).Read(d => d.Read(prefix)));
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        GetElection(term.Election).Ledger.Write(term, d => d.Values[key] = value);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        GetElection(term.Election).Ledger.Write(term, d => d.Values.Remove(key));
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        GetElection(term.Election).Ledger.Write(term, d => d.Append(log, entry, keep));
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(election).Read(d => d.ReadLog(log)));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _disposed = true;
        foreach (var election in _elections.Values)
        {
            election.Observers.Close(new ObjectDisposedException(nameof(InProcessStore)));
            election.Lease.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Discards all data but keeps the waiters, like a server that restarts empty.</summary>
    internal void Wipe()
    {
        foreach (var election in _elections.Values)
            election.Wipe();
    }

    /// <summary>Returns the number of candidates in the queue.</summary>
    internal int CountWaiters(string election) => GetElection(election).Lease.WaiterCount;

    private ValueTask<string?> ReadValueAsync(string election, string key, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(GetElection(election).Read(d => d.Values.GetValueOrDefault(key)));
    }

    private Election GetElection(string name)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _elections.GetOrAdd(
            name,
            static (_, state) => new Election(state.clock, new InProcessLease(state.clock), state.dropped),
            (clock, dropped));
    }

    private sealed class Election(TimeProvider clock, InProcessLease lease, Action<string>? dropped)
    {
        public InProcessLease Lease { get; } = lease;

        public Observations Observers { get; } = new(dropped, lease.Watch);

        public MemberList Members { get; private set; } = new(clock);

        public TermLedger Ledger { get; private set; } = new();

        public T Read<T>(Func<LedgerDocument, T> read) => Ledger.Read(Lease.Holder, read);

        public void Wipe()
        {
            Members = new MemberList(clock);
            Ledger = new TermLedger();
            Lease.Wipe();
        }
    }
}
