using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <content>The ledger: one etcd key per value and one per log. Each write checks the fence (the newest term that may
/// write) in the same transaction.</content>
public sealed partial class EtcdStore
{
    /// <summary>A ledger write is only retried if a concurrent write changed the fence key or the target key.</summary>
    private const int MaxWriteAttempts = 100;

    private readonly WriteQueue _writes = new();

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var root = EtcdKeys.Ledger(election);
        var response = await _client.ExecuteAsync(Txn.Of(Txn.GetAll(root + prefix)), cancellationToken);
        return response.KeysOf(0).ToDictionary(k => k.Key[root.Length..], k => k.Value, StringComparer.Ordinal);
    }

    /// <inheritdoc/>
    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var target = EtcdKeys.Ledger(term.Election) + key;
        await _writes.RunAsync(
            target,
            () => WriteAsync(term, target, _ => value, isIdempotent: true, cancellationToken),
            cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var target = EtcdKeys.Ledger(term.Election) + key;
        await _writes.RunAsync(target, DeleteInTurnAsync, cancellationToken);

        // Each deletion changes the fence key, so concurrent ones would only conflict with each other.
        async ValueTask DeleteInTurnAsync() => await _writes.RunAsync(
            async () =>
            {
                cancellationToken.ThrowIfCancellationRequested();
                await WriteAsync(term, target, _ => null, isIdempotent: true, cancellationToken);
                return true;
            },
            EtcdKeys.Fence(term.Election));
    }

    /// <inheritdoc/>
    public async ValueTask AppendAsync(
        Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        await WriteAsync(
            term,
            EtcdKeys.Log(term.Election, log),
            previous => LogRecord.ValueOf(LogRecord.Parse(previous).Append(entry).TakeLast(keep)),
            isIdempotent: false,
            cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var response = await _client.ExecuteAsync(Txn.Of(Txn.Get(EtcdKeys.Log(election, log))), cancellationToken);
        return LogRecord.Parse(response.KeyOf(0).Value);
    }

    /// <summary>
    /// Writes a ledger value that is computed from the key's current value, unless a newer term has fenced this term
    /// off. A null value deletes the key.
    /// </summary>
    private async ValueTask WriteAsync(
        Term term, string target, Func<string?, string?> value, bool isIdempotent, CancellationToken cancellationToken)
    {
        var fenceKey = EtcdKeys.Fence(term.Election);
        var ownFence = new Fence(term.Token, term.Candidate).ToString();
        // A leader's handover note is written concurrently with the release, which may already have started the
        // successor's term.
        var noteKey = EtcdKeys.Ledger(term.Election) + ILedger.HandoverKey;
        var isNote = target == noteKey || target.StartsWith(noteKey + "/", StringComparison.Ordinal);
        var response = await _client.ExecuteAsync(Txn.Of(Txn.Get(fenceKey), Txn.Get(target)), cancellationToken);
        for (var attempt = 1; attempt <= MaxWriteAttempts; attempt++)
        {
            var (fence, previous) = (response.KeyOf(0), response.KeyOf(1));
            var refused = Fence.Parse(fence.Value) is { } held && held.Rejects(term) ? held : (Fence?)null;
            if (refused is { } newer && !(isNote && newer.Follows(term)))
                throw new StaleTermException(term);
            var next = value(previous.Value);
            var write = new Txn()
                .IfModified(fenceKey, fence.Modified)
                // A write that hung on one etcd member and was retried on another can still arrive after later writes.
                .IfModified(target, previous.Modified)
                .Then(next is null ? Txn.Delete(target) : Txn.Put(target, next))
                .Else(Txn.Get(fenceKey), Txn.Get(target));
            // A deleted key has no revision, so only a change of the fence refuses a hung write that would create it.
            if (refused is null && (fence.Value != ownFence || next is null))
                write.Then(Txn.Put(fenceKey, ownFence));
            response = await _client.ExecuteAsync(write, cancellationToken, isIdempotent: isIdempotent);
            if (response.Content.Succeeded)
                return;
        }

        throw new StoreUnavailableException(
            $"etcd: a ledger write of election '{term.Election}' conflicted with concurrent writes " +
            $"{MaxWriteAttempts} times; check what else writes to its keys");
    }
}
