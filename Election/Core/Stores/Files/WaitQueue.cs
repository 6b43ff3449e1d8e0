using System.Globalization;

namespace AspireElection.Stores.Files;

/// <summary>
/// The queue for a lease: one file per waiter, whose name encodes its rank. Each waiter keeps its file locked, and the
/// operating system unlocks it when the process exits, so dead waiters are skipped. No process ever blocks on a lock.
/// </summary>
internal sealed class WaitQueue(ILeaseFolder folder)
{
    public const string Extension = ".waiter";

    private const int MaxAttempts = 5;

    /// <summary>Joins the queue. Dispose the result to leave it.</summary>
    public async ValueTask<ILeaseFile> EnterAsync(Candidacy candidacy)
    {
        var invertedPriority = (long)int.MaxValue - candidacy.Priority;
        var rank = string.Create(CultureInfo.InvariantCulture,
            $"{invertedPriority:D10}~{StoreFolder.ValidateName(candidacy.Id.NodeId)}~" +
            $"{StoreFolder.Digest(candidacy.Id.Incarnation, 16)}");
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await folder.CreateAsync($"{rank}~{StoreFolder.UniqueName()}{Extension}", locked: true) is { } file)
                return file;
            // Another process probed the waiter file before it was locked and is now deleting it.
        }

        throw new StoreUnavailableException(
            $"this node's queue file in the election folder was deleted {MaxAttempts} times while " +
            "it was being created. " +
            "Check whether another application deletes files there.");
    }

    /// <summary>Returns the highest-ranked live waiter, or null if there is none.</summary>
    public async ValueTask<string?> FindFirstAsync()
    {
        foreach (var name in await RankedAsync())
        {
            if (await IsAliveAsync(name))
                return name;
        }

        return null;
    }

    public async ValueTask<bool> IsAliveAsync(string name)
    {
        if (await folder.IsLockedAsync(name))
            return true;
        if (await folder.ExistsAsync(name))
            await folder.DeleteObsoleteAsync(name);
        return false;
    }

    /// <summary>Counts the live waiters ahead of <paramref name="name"/>, ignoring <paramref name="except"/>.</summary>
    public async ValueTask<int> CountAheadAsync(string name, string? except)
    {
        var ahead = 0;
        foreach (var other in (await RankedAsync()).TakeWhile(other => other != name && Compare(other, name) < 0))
        {
            if (other != except && await IsAliveAsync(other))
                ahead++;
        }

        return ahead;
    }

    private async ValueTask<List<string>> RankedAsync()
    {
        var names = (await folder.ListAsync(Extension)).ToList();
        names.Sort(Compare);
        return names;
    }

    /// <summary>Orders by priority (highest first), then node ID, then incarnation.</summary>
    private static int Compare(string one, string other)
    {
        var (a, b) = (one.Split('~'), other.Split('~'));
        for (var part = 0; part < Math.Min(a.Length, b.Length); part++)
        {
            var order = string.CompareOrdinal(a[part], b[part]);
            if (order != 0)
                return order;
        }

        return a.Length - b.Length;
    }
}
