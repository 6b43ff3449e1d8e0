using System.Text.Json;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <content>What leaders write down: a key for each value and for each log, checked and written in one step.</content>
public sealed partial class EtcdStore
{
    /// <summary>Each round that fails was overtaken by a write of somebody else.</summary>
    private const int MostRounds = 100;

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var root = EtcdKeys.Ledger(election);
        var answer = await _calls.DoAsync(Txn.Of(Txn.GetAll(root + prefix)), cancellationToken);
        return answer.KeysOf(0).ToDictionary(k => k.Key[root.Length..], k => k.Value, StringComparer.Ordinal);
    }

    /// <inheritdoc/>
    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await WriteAsync(term, EtcdKeys.Ledger(term.Election) + key, _ => value, repeatable: true, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        await WriteAsync(
            term,
            EtcdKeys.Log(term.Election, log),
            before => JsonSerializer.Serialize(Entries(before).Append(entry).TakeLast(keep)),
            repeatable: false,
            cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var answer = await _calls.DoAsync(Txn.Of(Txn.Get(EtcdKeys.Log(election, log))), cancellationToken);
        return Entries(answer.KeyOf(0).Value);
    }

    /// <summary>Writes what follows from what is there, while no newer term has written.</summary>
    private async ValueTask WriteAsync(
        Term term, string target, Func<string?, string> value, bool repeatable, CancellationToken cancellationToken)
    {
        var fenceKey = EtcdKeys.Fence(term.Election);
        var own = new Fence(term.Token, term.Candidate).ToString();
        // What a leader leaves as it ends is on its way beside the release, which may name the next term already.
        var note = EtcdKeys.Ledger(term.Election) + ILedger.HandOverKey;
        var isNote = target == note || target.StartsWith(note + "/", StringComparison.Ordinal);
        var seen = await _calls.DoAsync(Txn.Of(Txn.Get(fenceKey), Txn.Get(target)), cancellationToken);
        for (var round = 1; round <= MostRounds; round++)
        {
            var (fence, before) = (seen.KeyOf(0), seen.KeyOf(1));
            var refused = Fence.Parse(fence.Value) is { } held && held.Refuses(term) ? held : (Fence?)null;
            if (refused is { } newer && !(isNote && newer.Follows(term)))
                throw new StaleTermException(term);
            var write = new Txn()
                .IfModified(fenceKey, fence.Modified)
                // A write that hung at one member and was done through another may come again after later ones.
                .IfModified(target, before.Modified)
                .Then(Txn.Put(target, value(before.Value)))
                .Else(Txn.Get(fenceKey), Txn.Get(target));
            if (refused is null && fence.Value != own)
                write.Then(Txn.Put(fenceKey, own));
            seen = await _calls.DoAsync(write, cancellationToken, repeatable: repeatable);
            if (seen.Content.Succeeded)
                return;
        }

        throw new StoreUnavailableException(
            $"etcd: a write under election '{term.Election}' was overtaken {MostRounds} times; look who else writes there");
    }

    private static List<string> Entries(string? log) => log is { Length: > 0 } ? JsonSerializer.Deserialize<List<string>>(log)! : [];
}
