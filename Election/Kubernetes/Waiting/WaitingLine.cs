using System.Collections.Concurrent;
using System.Text.Json;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Who waits for the seat. A place is written once, and again where a heartbeat's answer misses it.</summary>
internal sealed class WaitingLine(MembersLease lease)
{
    private readonly ConcurrentDictionary<string, Waiter> _waiting = new();
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Lines up. A place that cannot be written is no reason not to wait: it is written with a later heartbeat.</summary>
    public async Task EnterAsync(Waiter waiter, TimeSpan bound)
    {
        var key = MembersLease.KeyOf(waiter.Id);
        _waiting[key] = waiter;
        await ChangeAsync(() => _waiting.ContainsKey(key) ? [new(PlaceOf(key), JsonSerializer.Serialize(waiter, LeaseJson.Default.Waiter))] : [], bound);
    }

    /// <summary>Those of this process that are missing among all annotations line up again.</summary>
    public void EnterAgain(IDictionary<string, string> all)
    {
        foreach (var (key, waiter) in _waiting)
        {
            if (!all.ContainsKey(PlaceOf(key)))
                _ = EnterAsync(waiter, RequestBound.Longest);
        }
    }

    /// <summary>Leaves the line.</summary>
    /// <param name="id">Who leaves.</param>
    /// <param name="missed">The place of one that was called and did not come.</param>
    /// <param name="bound">How long to wait.</param>
    public async Task LeaveAsync(CandidateId id, string? missed, TimeSpan bound)
    {
        var key = MembersLease.KeyOf(id);
        _waiting.TryRemove(key, out _);
        await ChangeAsync(() => missed is null || missed == key ? [new(PlaceOf(key), null)] : [new(PlaceOf(key), null), new(PlaceOf(missed), null)], bound);
    }

    /// <summary>The place of the waiter that comes next; null where nobody waits, or where that cannot be told in time.</summary>
    public async ValueTask<string?> NextAsync(CandidateId leaving, TimeSpan bound, CancellationToken cancellationToken)
    {
        try
        {
            var all = lease.IsWatched ? lease.Newest : await lease.LookAsync(bound, cancellationToken);
            var own = MembersLease.KeyOf(leaving);
            // A place that could not be given up after the grant: a later release would be for nobody.
            if (all.ContainsKey(PlaceOf(own)))
                _ = LeaveAsync(leaving, null, bound);
            return Line(all).Where(w => w.Key != own).OrderBy(w => w.Waiter).FirstOrDefault().Key;
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    /// <summary>How many come before a waiter, as this process last heard.</summary>
    /// <param name="waiter">Who asks.</param>
    /// <param name="except">One that had its turn.</param>
    public int Ahead(Waiter waiter, string? except) => Line(lease.Newest).Count(w => w.Key != except && w.Waiter.CompareTo(waiter) < 0);

    private static string PlaceOf(string key) => MembersLease.WaiterPrefix + key;

    private static IEnumerable<(string Key, Waiter Waiter)> Line(IDictionary<string, string> all) => all
        .Where(a => a.Key.StartsWith(MembersLease.WaiterPrefix, StringComparison.Ordinal))
        .Select(a => (a.Key[MembersLease.WaiterPrefix.Length..], ForeignJson.Parse(a.Value, LeaseJson.Default.Waiter)!))
        .Where(w => w.Item2 is not null);

    /// <summary>Changes of this process in their order: a place that is given up must not be written again by an earlier one.</summary>
    private async Task ChangeAsync(Func<KeyValuePair<string, string?>[]> change, TimeSpan bound)
    {
        await _turn.WaitAsync();
        try
        {
            if (change() is { Length: > 0 } changes)
                await lease.WriteAsync(changes, bound, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // A place that stays costs its successor's turn, a fraction of a second.
        }
        finally
        {
            _turn.Release();
        }
    }
}
