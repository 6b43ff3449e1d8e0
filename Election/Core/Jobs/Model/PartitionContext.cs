using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// The partition that one instance of a partitioned service owns. Inject it into the service, or into any scoped
/// service that it uses. It is valid for one term: the next owner gets a higher fencing token.
/// </summary>
public sealed class PartitionContext
{
    internal const string CheckpointPrefix = "checkpoints/";

    /// <summary>
    /// Initializes a new instance. A test can create one to call a service directly, with the leadership and the ledger
    /// of a <see cref="Testing.TestLeadership"/>.
    /// </summary>
    /// <param name="key">The value of <see cref="Key"/>.</param>
    /// <param name="index">The value of <see cref="Index"/>.</param>
    /// <param name="count">The value of <see cref="Count"/>.</param>
    /// <param name="leadership">The leadership of the partition.</param>
    /// <param name="ledger">The ledger that holds the checkpoints.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The index is negative, or not below the count.</exception>
    public PartitionContext(string key, int index, int count, Leadership leadership, ILedger ledger)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, count);
        ArgumentNullException.ThrowIfNull(leadership);
        ArgumentNullException.ThrowIfNull(ledger);
        (Key, Index, Count, Leadership, Ledger) = (key, index, count, leadership, ledger);
    }

    /// <summary>
    /// Gets the key exactly as the key source listed it or, with a fixed count, the index as decimal digits.
    /// </summary>
    public string Key { get; }

    /// <summary>
    /// Gets the index, from 0 to <see cref="Count"/> − 1. With a key source, it is the key's ordinal position when
    /// this instance started, so identify the partition by <see cref="Key"/> instead.
    /// </summary>
    public int Index { get; }

    /// <summary>Gets the number of partitions or, with a key source, of keys when this instance started.</summary>
    public int Count { get; }

    /// <summary>Gets the leadership of this partition. Pass its fencing token with every write.</summary>
    public Leadership Leadership { get; }

    /// <summary>Gets the term to pass to fenced writes. Each partition has a separate fence.</summary>
    public Term Term => Leadership.Term;

    /// <summary>
    /// Gets the fenced key-value state. Read this partition's entries with <see cref="Term.Election"/> as the election.
    /// </summary>
    public ILedger Ledger { get; }

    /// <summary>Returns what the latest plan has about the key. Null without a key source.</summary>
    internal Func<KeyListing>? FindListing { get; init; }

    /// <summary>
    /// Returns whether <see cref="PartitionHash.IndexOf"/> maps a key, such as a customer ID, to this partition. Use
    /// it with a fixed count only.
    /// </summary>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public bool Contains(string key) => PartitionHash.IndexOf(key, Count) == Index;

    /// <summary>Reads what the last owner of this partition saved, or returns null if none did.</summary>
    /// <param name="name">The name of the checkpoint.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public async Task<string?> ReadCheckpointAsync(string name, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(name);
        return await Ledger.ReadValueAsync(Term.Election, CheckpointPrefix + name, cancellationToken);
    }

    /// <summary>Saves a small value, such as a position in a stream, for this and later owners.</summary>
    /// <param name="name">The name of the checkpoint. An existing value is replaced.</param>
    /// <param name="value">The value to save.</param>
    /// <param name="cancellationToken">Cancels the wait. The value may still have been saved.</param>
    /// <exception cref="StaleTermException">The partition has a newer owner. Nothing was saved.</exception>
    /// <exception cref="StoreUnavailableException">The store is unavailable. The value may have been saved.</exception>
    public async Task WriteCheckpointAsync(string name, string value, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(value);
        await Ledger.WriteAsync(Term, CheckpointPrefix + name, value, cancellationToken);
    }
}
