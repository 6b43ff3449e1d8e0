namespace AspireElection;

/// <summary>
/// The fenced key-value state of an election, in which leaders keep data for their successors, such as job states and
/// history.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>Any node can read the ledger. A write specifies a term, and the store checks and applies it atomically.</item>
/// <item>
/// <b>Fencing.</b> Once the holder of a newer term has read or written the ledger through the store that granted that
/// term, the writes of earlier terms are refused and change nothing. So are those of another holder of the same fencing
/// token. A store may refuse them sooner, from the moment at which it grants the newer term.
/// </item>
/// <item>
/// <b>Durability.</b> An acknowledged write is committed: every later read on any node sees it, and it survives a crash
/// of the writer, and of a server that is configured to be durable.
/// </item>
/// <item>
/// <b>Order.</b> The writes of one term to one key take effect in the order of the calls, even if an earlier call is
/// still running, has failed or was canceled. Concurrent appends to a log have no defined order.
/// </item>
/// <item>Logs are bounded: an append keeps only the newest entries.</item>
/// <item>
/// The library reserves the keys <c>jobs/…</c>, <c>checkpoints/…</c>, <c>handover</c> and <c>handover/…</c>, and
/// the log <c>history</c>.
/// </item>
/// <item>
/// The ledger is meant for small values. The quorum store allows 1,024 characters per name, 262,144 per value and
/// 1,048,576 per election. etcd allows 1.5 MB per request, and one request holds a whole log. Kubernetes allows 256 KiB
/// per election after compression. The SQL, Azure Blob and file stores allow 2 MiB of escaped JSON per election. The
/// last quarter of a limit per election is reserved for job states.
/// </item>
/// </list>
/// A canceled call throws <see cref="OperationCanceledException"/>, but a canceled write may still have been applied.
/// </remarks>
public interface ILedger
{
    /// <summary>The key under which a leader writes the handover note for its successor.</summary>
    internal const string HandoverKey = "handover";

    /// <summary>Reads all entries of an election whose keys start with <paramref name="prefix"/>.</summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="prefix">The key prefix, compared ordinally. An empty string matches all keys.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">The store is unreachable or refused the request.</exception>
    ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken);

    /// <summary>Writes a value, fenced by the writer's term.</summary>
    /// <param name="term">The writer's term.</param>
    /// <param name="key">The key. An existing value with this key is replaced.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has fenced this term off. Nothing was written.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. The value may have been written.
    /// </exception>
    /// <exception cref="ArgumentException">The key or value is too long for the store.</exception>
    ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken);

    /// <summary>Removes a value if it exists. The call is fenced and ordered like a write to its key.</summary>
    /// <param name="term">The caller's term.</param>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has fenced this term off. Nothing was removed.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. The value may have been removed.
    /// </exception>
    /// <exception cref="NotSupportedException">A custom store does not implement this method.</exception>
    ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken) =>
        throw new NotSupportedException($"{GetType()} does not implement {nameof(ILedger)}.{nameof(DeleteAsync)}.");

    /// <summary>
    /// Appends an entry to a log, fenced by the writer's term, and keeps the newest <paramref name="keep"/> entries.
    /// </summary>
    /// <param name="term">The writer's term.</param>
    /// <param name="log">The name of the log, which is created by its first entry.</param>
    /// <param name="entry">The entry to append.</param>
    /// <param name="keep">The number of log entries to keep, including the new one. Must be at least 1.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has fenced this term off. Nothing was written.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. The entry may have been written, so a retry can duplicate it.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="keep"/> is less than 1. Nothing was written.
    /// </exception>
    /// <exception cref="ArgumentException">The log name or entry is too long for the store.</exception>
    ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken);

    /// <summary>Reads the entries of a log, oldest first. The result is empty if the log does not exist.</summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="log">The name of the log.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">The store is unreachable or refused the request.</exception>
    ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken);
}
