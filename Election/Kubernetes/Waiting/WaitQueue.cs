using System.Collections.Concurrent;
using System.Text.Json;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// The queue of candidates that wait for the lease. An entry is written once, and again if it is missing from a
/// heartbeat response.
/// </summary>
internal sealed class WaitQueue(MembersLease lease)
{
    private readonly ConcurrentDictionary<string, Waiter> _waiting = new();
    private readonly SemaphoreSlim _writeLock = new(1);

    /// <summary>
    /// Joins the wait queue. A failed write does not stop the wait, because a later heartbeat writes the queue entry.
    /// </summary>
    public async Task EnterAsync(Waiter waiter, TimeSpan timeout)
    {
        var key = MembersLease.KeyOf(waiter.Id);
        _waiting[key] = waiter;
        await ChangeAsync(
            () =>
                _waiting.ContainsKey(key)
                    ? [new(EntryKeyOf(key), JsonSerializer.Serialize(waiter, LeaseJson.Default.Waiter))]
                    : [],
            timeout);
    }

    /// <summary>Rewrites the queue entries of this process that are missing from the given annotations.</summary>
    public void RestoreMissingEntries(IDictionary<string, string> all)
    {
        foreach (var (key, waiter) in _waiting)
        {
            if (!all.ContainsKey(EntryKeyOf(key)))
                _ = EnterAsync(waiter, RequestTimeout.Max);
        }
    }

    /// <summary>Leaves the queue.</summary>
    /// <param name="id">The candidate that leaves.</param>
    /// <param name="missedSuccessor">
    /// A waiter that did not acquire the lease reserved for it. Its queue entry is also removed.
    /// </param>
    /// <param name="timeout">The request timeout.</param>
    public async Task LeaveAsync(CandidateId id, string? missedSuccessor, TimeSpan timeout)
    {
        var key = MembersLease.KeyOf(id);
        _waiting.TryRemove(key, out _);
        await ChangeAsync(
            () =>
                missedSuccessor is null || missedSuccessor == key
                    ? [new(EntryKeyOf(key), null)]
                    : [new(EntryKeyOf(key), null), new(EntryKeyOf(missedSuccessor), null)],
            timeout);
    }

    /// <summary>Returns the key of the next waiter, or null if the queue is empty or cannot be read in time.</summary>
    public async ValueTask<string?> NextAsync(
        CandidateId leaving, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var all = lease.IsWatched ? lease.Latest : await lease.ReadAsync(timeout, cancellationToken);
            var ownKey = MembersLease.KeyOf(leaving);
            // The leader's queue entry was not removed when it acquired the lease. Remove it now, or a later release
            // would reserve the lease for a candidate that is not waiting.
            if (all.ContainsKey(EntryKeyOf(ownKey)))
                _ = LeaveAsync(leaving, null, timeout);
            return ParseWaiters(all).Where(w => w.Key != ownKey).OrderBy(w => w.Waiter).FirstOrDefault().Key;
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    /// <summary>Counts the waiters ahead of a waiter in the cached queue.</summary>
    /// <param name="waiter">The waiter whose rank is needed.</param>
    /// <param name="except">The key of a waiter to skip, because the lease was already reserved for it.</param>
    public int CountAhead(Waiter waiter, string? except) =>
        ParseWaiters(lease.Latest).Count(w => w.Key != except && w.Waiter.CompareTo(waiter) < 0);

    private static string EntryKeyOf(string key) => MembersLease.WaiterPrefix + key;

    private static IEnumerable<(string Key, Waiter Waiter)> ParseWaiters(IDictionary<string, string> all) => all
        .Where(a => a.Key.StartsWith(MembersLease.WaiterPrefix, StringComparison.Ordinal))
        .Select(a =>
            (a.Key[MembersLease.WaiterPrefix.Length..], UntrustedJson.Parse(a.Value, LeaseJson.Default.Waiter)!))
        .Where(w => w.Item2 is not null);

    /// <summary>
    /// Applies this process's queue changes in order, so that an earlier write cannot restore a removed queue entry.
    /// </summary>
    private async Task ChangeAsync(Func<KeyValuePair<string, string?>[]> change, TimeSpan timeout)
    {
        await _writeLock.WaitAsync();
        try
        {
            if (change() is { Length: > 0 } changes)
                await lease.WriteAsync(changes, timeout, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // A leftover queue entry only delays the next candidate by one lease reservation, a fraction of a second.
        }
        finally
        {
            _writeLock.Release();
        }
    }
}
