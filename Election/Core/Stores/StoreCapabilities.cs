namespace AspireElection.Stores;

/// <summary>A store that declares its <see cref="StoreCapabilities"/>.</summary>
internal interface IStoreCapabilities
{
    StoreCapabilities Capabilities { get; }
}

/// <summary>How a store reacts when the server sees the leader's connection close.</summary>
internal enum DisconnectFailover
{
    /// <summary>The lease must expire.</summary>
    Unsupported,

    /// <summary>The term ends if the application has enabled that.</summary>
    OptIn,

    /// <summary>The term ends unless the application has disabled that.</summary>
    OptOut,
}

/// <summary>The differences between stores that the layers above have to take into account.</summary>
internal sealed record StoreCapabilities
{
    /// <summary>
    /// Assumed for an application's own store or decorator. Every value is safe with any store behind it.
    /// </summary>
    public static StoreCapabilities Unknown { get; } = new() { LedgerReadsNeedLeader = true };

    /// <summary>The clock of the store's timestamps. If null, they must be those of the caller's clock.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>The clock by which jobs are due, if a test controls it.</summary>
    public TimeProvider? JobClock { get; init; }

    /// <summary>Whether a lease ends with its holder's process, so that followers need not watch the process.</summary>
    public bool LeaseEndsWithProcess { get; init; }

    public DisconnectFailover DisconnectFailover { get; init; }

    /// <summary>Whether the store cannot elect until this node's host accepts connections from its peers.</summary>
    public bool NeedsListener { get; init; }

    /// <summary>
    /// Whether reading an election's ledger may create the election, and block until it has a leader.
    /// </summary>
    public bool LedgerReadsNeedLeader { get; init; }

    /// <summary>Returns the capabilities of a store, or of a part of one such as its ledger.</summary>
    public static StoreCapabilities Of(object store) => (store as IStoreCapabilities)?.Capabilities ?? Unknown;

    /// <param name="option">The application's choice, or null for the store's default.</param>
    public bool FailsOverOnDisconnect(bool? option) => DisconnectFailover != DisconnectFailover.Unsupported &&
        (option ?? DisconnectFailover == DisconnectFailover.OptOut);
}
