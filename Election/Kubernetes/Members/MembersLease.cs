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
    /// The limit on write attempts. A write is retried only if it conflicts with the creation of the Lease or with many
    /// concurrent writes.
    /// </summary>
    private const int MaxAttempts = 10;

    /// <summary>
    /// The most members and waiters, combined, for which the members Lease is watched. A watch delivers all of them on
    /// every heartbeat of any member, which is too much traffic beyond this size.
    /// </summary>
    private const int MaxWatchedEntries = 200;

    private readonly Lock _lock = new();
    private readonly MembersWatch _watch = new(api, name);
    private Snapshot _latest = new(null, 0, new Dictionary<string, string>());

    /// <summary>All annotations of the latest version of the members Lease that this process has seen.</summary>
    public IDictionary<string, string> Latest => Volatile.Read(ref _latest).Annotations;

    /// <summary>Whether a watch is keeping the annotations up to date.</summary>
    public bool IsWatched => _watch.IsRunning;

    public HeartbeatTracker<string> Unresponsive { get; } = new(api.Clock);

    /// <summary>
    /// Returns the annotation key of a member or waiter. It is a hash, because annotation names are limited in length.
    /// </summary>
    public static string KeyOf(CandidateId id) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}")).AsSpan(0, 16));

    public async ValueTask<IDictionary<string, string>> ReadAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        Update((await api.ReadAsync(name, timeout, cancellationToken)).Lease);

    /// <summary>Sets annotations, and removes those whose value is null.</summary>
    public async ValueTask<IDictionary<string, string>> WriteAsync(
        KeyValuePair<string, string?>[] changes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var patch = Patches.Create(changes);
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            if (await api.PatchAsync(name, patch, timeout, cancellationToken) is { } written)
                return Update(written);
            var initial = changes.Where(c => c.Value is not null).ToDictionary(c => c.Key, c => c.Value!);
            if (initial.Count == 0)
            {
                // Either the Lease does not exist and there is nothing to remove, or the patch conflicted with
                // concurrent writes.
                if ((await api.ReadAsync(name, timeout, cancellationToken)).Lease is null)
                    return Update(null);
                continue;
            }

            if (await api.CreateAsync(name, initial, new V1LeaseSpec(), timeout, cancellationToken) is { } created)
                return Update(created);
        }

        throw new StoreUnavailableException(
            $"kubernetes: a write to the Lease {name} conflicted {MaxAttempts} times in a row; " +
            "check what else writes to it");
    }

    /// <summary>
    /// Reads the Lease and removes the selected annotations, on condition that it has not changed since the read.
    /// </summary>
    /// <returns>The keys that were removed.</returns>
    public async ValueTask<string[]> RemoveAsync(Func<string[]> selectKeys, CancellationToken cancellationToken)
    {
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var lease = (await api.ReadAsync(name, RequestTimeout.Max, cancellationToken)).Lease;
            Update(lease);
            var keys = selectKeys();
            if (keys.Length == 0)
                return [];
            var patch = Patches.Create(
                keys.Select(k => KeyValuePair.Create(k, (string?)null)), lease!.Metadata.ResourceVersion);
            if (await api.PatchAsync(name, patch, RequestTimeout.Max, cancellationToken) is not null)
                return keys;
        }

        // Frequent heartbeats conflicted with every attempt to remove the annotations. The caller tries again later.
        return [];
    }

    /// <summary>Starts watching the members Lease, unless it holds too many members and waiters.</summary>
    public void StartWatch()
    {
        if (Latest.Count <= MaxWatchedEntries)
            _watch.Start(Volatile.Read(ref _latest).ResourceVersion, l => Update(l).Count <= MaxWatchedEntries);
    }

    public void StopWatch() => _watch.Stop();

    /// <summary>Records a leader's renewal, which counts as its heartbeat.</summary>
    public void RecordRenewal(CandidateId leader, long at) => Unresponsive.MarkAlive(MemberPrefix + KeyOf(leader), at);

    /// <summary>
    /// Whether an annotation key belongs to a member, or to a waiter that may have died before its first heartbeat.
    /// </summary>
    private static bool CountsAsHeartbeat(string key, IDictionary<string, string> all) =>
        key.StartsWith(MemberPrefix, StringComparison.Ordinal) ||
        (key.StartsWith(WaiterPrefix, StringComparison.Ordinal) &&
            !all.ContainsKey(MemberPrefix + key[WaiterPrefix.Length..]));

    /// <summary>
    /// Caches a version of the members Lease unless a newer one is cached, and returns its annotations.
    /// </summary>
    private IDictionary<string, string> Update(V1Lease? lease)
    {
        var snapshot = new Snapshot(
            lease?.Metadata.Uid,
            LeaseView.ParseVersion(lease?.Metadata.ResourceVersion),
            lease?.Metadata.Annotations ?? new Dictionary<string, string>());
        lock (_lock)
        {
            if (snapshot.Uid != _latest.Uid || snapshot.ResourceVersion >= _latest.ResourceVersion)
            {
                Volatile.Write(ref _latest, snapshot);
                Unresponsive.Update(snapshot.Annotations.Where(a => CountsAsHeartbeat(a.Key, snapshot.Annotations))
                    .Select(a =>
                        (
                            a.Key,
                            a.Value,
                            api.Time.Now - UntrustedJson.Parse(a.Value, LeaseJson.Default.Member)?.LastHeartbeat)));
            }
        }

        return snapshot.Annotations;
    }

    /// <param name="Uid">The UID of the Lease, or null if it does not exist.</param>
    /// <param name="ResourceVersion">The resource version as a number.</param>
    /// <param name="Annotations">All annotations of the Lease.</param>
    private sealed record Snapshot(string? Uid, long ResourceVersion, IDictionary<string, string> Annotations);
}
