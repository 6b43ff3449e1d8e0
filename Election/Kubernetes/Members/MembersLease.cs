using System.Security.Cryptography;
using System.Text;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// Stores the members and waiting candidates of an election, one annotation each, on a Lease that has no holder.
/// </summary>
/// <remarks>
/// Each node patches only its own annotations, unconditionally, and receives all annotations in the response.
/// </remarks>
internal sealed class MembersLease(LeaseApi api, string name)
{
    public const string MemberPrefix = "aspire-election/m.";
    public const string WaiterPrefix = "aspire-election/w.";

    /// <summary>
    /// An attempt fails only if it conflicts with the creation of the Lease or with many concurrent writes.
    /// </summary>
    private const int MostRounds = 10;

    /// <summary>
    /// The limit for members and waiters combined. A watch delivers all of them on every heartbeat of any member, which
    /// is too much traffic beyond this size.
    /// </summary>
    private const int MostWatched = 200;

    private readonly Lock _gate = new();
    private readonly MembersWatch _watch = new(api, name);
    private Version _newest = new(null, 0, new Dictionary<string, string>());

    /// <summary>All annotations of the latest version that this process has seen.</summary>
    public IDictionary<string, string> Newest => Volatile.Read(ref _newest).Annotations;

    /// <summary>Whether a watch is keeping the annotations up to date.</summary>
    public bool IsWatched => _watch.IsOn;

    public SilentMembers<string> Silent { get; } = new(api.Clock);

    /// <summary>
    /// Returns the key of a member or waiter. It is a hash, because annotation names are limited in length.
    /// </summary>
    public static string KeyOf(CandidateId id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}")).AsSpan(0, 16));

    public async ValueTask<IDictionary<string, string>> LookAsync(TimeSpan bound, CancellationToken cancellationToken) =>
        Hear((await api.LookAsync(name, bound, cancellationToken)).Lease);

    /// <summary>Sets annotations, and removes those whose value is null.</summary>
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
                // Either the Lease does not exist and there is nothing to remove, or the patch conflicted with
                // concurrent writes.
                if ((await api.LookAsync(name, bound, cancellationToken)).Lease is null)
                    return Hear(null);
                continue;
            }

            if (await api.CreateAsync(name, first, new V1LeaseSpec(), bound, cancellationToken) is { } made)
                return Hear(made);
        }

        throw new StoreUnavailableException($"kubernetes: a write to the Lease {name} conflicted {MostRounds} times in a row; check what else writes to it");
    }

    /// <summary>
    /// Reads the Lease and removes the selected annotations, on condition that it has not changed since the read.
    /// </summary>
    /// <returns>The keys that were removed.</returns>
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

        // Frequent heartbeats conflicted with every attempt. The caller tries again later.
        return [];
    }

    /// <summary>Starts watching for changes, unless there are too many entries.</summary>
    public void Watch()
    {
        if (Newest.Count <= MostWatched)
            _watch.Begin(Volatile.Read(ref _newest).Number, l => Hear(l).Count <= MostWatched);
    }

    public void EndWatch() => _watch.End();

    /// <summary>Records a leader's renewal, which counts as its heartbeat.</summary>
    public void HeardOf(CandidateId leader, long at) => Silent.Heard(MemberPrefix + KeyOf(leader), at);

    /// <summary>
    /// Whether a key belongs to a member, or to a waiter that may have died before its first heartbeat.
    /// </summary>
    private static bool IsBeat(string key, IDictionary<string, string> all) =>
        key.StartsWith(MemberPrefix, StringComparison.Ordinal) ||
        (key.StartsWith(WaiterPrefix, StringComparison.Ordinal) && !all.ContainsKey(MemberPrefix + key[WaiterPrefix.Length..]));

    /// <summary>Caches a version unless a newer one is already cached, and returns its annotations.</summary>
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

    /// <param name="Lease">The UID of the Lease, or null if it does not exist.</param>
    /// <param name="Number">The resource version as a number.</param>
    /// <param name="Annotations">All annotations of the Lease.</param>
    private sealed record Version(string? Lease, long Number, IDictionary<string, string> Annotations);
}
