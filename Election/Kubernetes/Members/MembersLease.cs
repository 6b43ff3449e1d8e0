using System.Security.Cryptography;
using System.Text;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Who takes part in an election and who waits for its seat: an annotation for each, in a Lease that nobody holds.</summary>
/// <remarks>Each writes its own annotation alone, whatever the others write, and is answered with all of them.</remarks>
internal sealed class MembersLease(LeaseApi api, string name)
{
    public const string MemberPrefix = "aspire-election/m.";
    public const string WaiterPrefix = "aspire-election/w.";

    /// <summary>Each round that fails was overtaken by the making of the Lease, or by many writes at once.</summary>
    private const int MostRounds = 10;

    /// <summary>Members and waiters together. A watch tells all of them with each heartbeat of anybody, which would be too much with more.</summary>
    private const int MostWatched = 200;

    private readonly Lock _gate = new();
    private readonly MembersWatch _watch = new(api, name);
    private Version _newest = new(null, 0, new Dictionary<string, string>());

    /// <summary>All annotations, as this process last heard.</summary>
    public IDictionary<string, string> Newest => Volatile.Read(ref _newest).Annotations;

    /// <summary>Whether what changes is heard by itself.</summary>
    public bool IsWatched => _watch.IsOn;

    public SilentMembers<string> Silent { get; } = new(api.Clock);

    /// <summary>What a member or a waiter is called in an annotation, whose name may be short only.</summary>
    public static string KeyOf(CandidateId id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}")).AsSpan(0, 16));

    public async ValueTask<IDictionary<string, string>> LookAsync(TimeSpan bound, CancellationToken cancellationToken) =>
        Hear((await api.LookAsync(name, bound, cancellationToken)).Lease);

    /// <summary>Sets annotations, or takes them off where the value is null.</summary>
    public async ValueTask<IDictionary<string, string>> WriteAsync(
        KeyValuePair<string, string?>[] changes, TimeSpan bound, CancellationToken cancellationToken)
    {
        var patch = Patches.Of(changes);
        for (var round = 1; round <= MostRounds; round++)
        {
            if (await api.PatchAsync(name, patch, bound, cancellationToken) is { } written)
                return Hear(written);
            var first = changes.Where(c => c.Value is not null).ToDictionary(c => c.Key, c => c.Value!);
            if (first.Count == 0)
            {
                // Nothing to take off, or many writes at once.
                if ((await api.LookAsync(name, bound, cancellationToken)).Lease is null)
                    return Hear(null);
                continue;
            }

            if (await api.CreateAsync(name, first, new V1LeaseSpec(), bound, cancellationToken) is { } made)
                return Hear(made);
        }

        throw new StoreUnavailableException($"kubernetes: the Lease {name} was written by others {MostRounds} times at once; look who else writes there");
    }

    /// <summary>Takes off what is chosen after a look, if nothing was written since that.</summary>
    /// <returns>What was taken off.</returns>
    public async ValueTask<string[]> RemoveAsync(Func<string[]> choose, CancellationToken cancellationToken)
    {
        for (var round = 1; round <= MostRounds; round++)
        {
            var lease = (await api.LookAsync(name, RequestBound.Longest, cancellationToken)).Lease;
            Hear(lease);
            var gone = choose();
            if (gone.Length == 0)
                return [];
            var patch = Patches.Of(gone.Select(k => KeyValuePair.Create(k, (string?)null)), lease!.Metadata.ResourceVersion);
            if (await api.PatchAsync(name, patch, RequestBound.Longest, cancellationToken) is not null)
                return gone;
        }

        // Many are heard of all the time, and who asked asks again.
        return [];
    }

    /// <summary>Hears from here on what changes, unless that is too much.</summary>
    public void Watch()
    {
        if (Newest.Count <= MostWatched)
            _watch.Begin(Volatile.Read(ref _newest).Number, l => Hear(l).Count <= MostWatched);
    }

    public void EndWatch() => _watch.End();

    /// <summary>A leader's renewal is its heartbeat.</summary>
    public void HeardOf(CandidateId leader, long at) => Silent.Heard(MemberPrefix + KeyOf(leader), at);

    /// <summary>A member, or a waiter that may have died before its first heartbeat.</summary>
    private static bool IsBeat(string key, IDictionary<string, string> all) =>
        key.StartsWith(MemberPrefix, StringComparison.Ordinal) ||
        (key.StartsWith(WaiterPrefix, StringComparison.Ordinal) && !all.ContainsKey(MemberPrefix + key[WaiterPrefix.Length..]));

    /// <summary>Keeps what is newest.</summary>
    private IDictionary<string, string> Hear(V1Lease? lease)
    {
        var heard = new Version(
            lease?.Metadata.Uid, SeatView.Number(lease?.Metadata.ResourceVersion), lease?.Metadata.Annotations ?? new Dictionary<string, string>());
        lock (_gate)
        {
            if (heard.Lease != _newest.Lease || heard.Number >= _newest.Number)
            {
                Volatile.Write(ref _newest, heard);
                Silent.Saw(heard.Annotations.Where(a => IsBeat(a.Key, heard.Annotations))
                    .Select(a => (a.Key, a.Value, api.Time.Now - ForeignJson.Parse(a.Value, LeaseJson.Default.Member)?.LastHeartbeat)));
            }
        }

        return heard.Annotations;
    }

    /// <param name="Lease">Which one it is; null where there is none.</param>
    /// <param name="Number">Of its version.</param>
    /// <param name="Annotations">All that it says.</param>
    private sealed record Version(string? Lease, long Number, IDictionary<string, string> Annotations);
}
