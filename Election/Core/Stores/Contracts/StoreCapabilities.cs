using System.Collections.Concurrent;

namespace AspireElection.Stores;

/// <summary>A store that declares its <see cref="StoreCapabilities"/>.</summary>
internal interface IStoreCapabilities
{
    StoreCapabilities Capabilities { get; }
}

/// <summary>
/// Renews leases as <see cref="ILeaseStore.RenewAsync"/> does, but blocks the calling thread instead of using the
/// thread pool. It may overlap with other calls for the same terms.
/// </summary>
/// <returns>
/// The renewal of each term, in order. Enumerating them may block. If one has failed, its outcome is unknown.
/// </returns>
internal delegate IEnumerable<Task<RenewAnswer>> BlockingRenewal(IReadOnlyList<Term> terms, TimeSpan leaseDuration);

/// <summary>The differences between stores that the layers above have to take into account.</summary>
internal sealed record StoreCapabilities
{
    private static readonly StoreCapabilities None = new();
    private static readonly ConcurrentDictionary<string, StoreCapabilities> Declared = new(StringComparer.Ordinal);

    /// <summary>The clock of the store's timestamps. If null, they must be those of the caller's clock.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>The clock by which jobs are due, if a test controls it.</summary>
    public TimeProvider? JobClock { get; init; }

    /// <summary>Whether a lease ends with its holder's process, so that followers need not watch the process.</summary>
    public bool LeaseEndsWithProcess { get; init; }

    /// <summary>Whether only the database session that acquired a lease can renew it.</summary>
    public bool RenewsInSession { get; init; }

    /// <summary>
    /// Whether other nodes see only that a database session holds the lease, and not when it was renewed. An observed
    /// expiry is then the time of the read plus the lease duration.
    /// </summary>
    public bool HidesRenewals { get; init; }

    /// <summary>
    /// Reads whether a term still holds the lease. Null unless the store polls, in which case the last observation can
    /// be seconds old.
    /// </summary>
    public Func<Term, Task<bool>>? IsHeldAsync { get; init; }

    /// <summary>
    /// Like <see cref="ILedger.WriteAsync"/>, for a value that changes often. Null unless a normal write costs as much
    /// as the whole ledger.
    /// </summary>
    public Func<Term, string, string, CancellationToken, ValueTask>? WriteSeparatelyAsync { get; init; }

    /// <summary>
    /// Like <see cref="ILedger.WriteAsync"/>, for a value that many elections write concurrently. It may share a
    /// request with theirs, and so must be small and valid. Null unless that is cheaper.
    /// </summary>
    public Func<Term, string, string, CancellationToken, ValueTask>? WriteGroupedAsync { get; init; }

    /// <summary>
    /// Reads one ledger value by its election and key, and returns null if it does not exist. It fences like
    /// <see cref="ILedger.ReadAsync"/>. Null unless that is cheaper than reading the key as a prefix.
    /// </summary>
    public Func<string, string, CancellationToken, ValueTask<string?>>? ReadValueAsync { get; init; }

    /// <summary>
    /// Reads the same keys from the ledgers of several elections, and returns the entries of each. It is for display,
    /// and fences nothing. Null unless that is cheaper than a request for each.
    /// </summary>
    public Func<string[], string[], CancellationToken, Task<Dictionary<string, string>[]>>? ReadValuesAsync
    {
        get;
        init;
    }

    /// <summary>Null if every renewal needs the thread pool.</summary>
    public BlockingRenewal? RenewBlocking { get; init; }

    /// <summary>Null if only a campaign finds out whether the server is unsuitable.</summary>
    public StartCheck? StartCheck { get; init; }

    /// <summary>Returns whether the client is connected. Null unless every <see cref="StartCheck"/> connects.</summary>
    public Func<bool>? IsConnected { get; init; }

    /// <summary>Whether the store obeys <see cref="ElectionOptions.FailoverOnDisconnect"/>.</summary>
    public bool CanFailOverOnDisconnect { get; init; }

    /// <summary>Whether the store cannot elect until this node's host accepts connections from its peers.</summary>
    public bool NeedsListener { get; init; }

    /// <summary>
    /// Whether reading an election's ledger may create the election, and block until it has a leader.
    /// </summary>
    public bool LedgerReadsNeedLeader { get; init; }

    /// <summary>The most partitions of all services of one election. Zero if the store does not run any.</summary>
    public int MaxPartitions { get; init; }

    /// <summary>Whether no node leads until a test chooses one.</summary>
    public bool IsLedByTest { get; init; }

    /// <summary>Returns whether the test has chosen no running node. Null unless <see cref="IsLedByTest"/>.</summary>
    public Func<bool>? IsLeftLeaderless { get; init; }

    /// <summary>Whether a test writes the plans of partitioned services, so that no node may.</summary>
    public bool PlansPartitions { get; init; }

    /// <summary>Returns the capabilities of a store, or of a part of one such as its ledger.</summary>
    public static StoreCapabilities Of(object store) => store switch
    {
        IStoreCapabilities declaring => declaring.Capabilities,
        ILeaseStore other => OfKind(other.Kind),
        _ => None,
    };

    /// <summary>Returns the capabilities that all stores of a kind have in common.</summary>
    public static StoreCapabilities OfKind(string kind) => Declared.GetValueOrDefault(kind, None);

    /// <summary>
    /// Records what all stores of a kind have in common. An application's decorator forwards only the public members of
    /// the store that it wraps, so it inherits these capabilities through <see cref="ILeaseStore.Kind"/>.
    /// </summary>
    public static void Declare(string kind, StoreCapabilities capabilities) => Declared[kind] = capabilities;
}
