namespace AspireElection.Jobs;

/// <summary>The details that the jobs of one term drop from their ledger if it is full. Thread-safe.</summary>
internal sealed class LedgerDetails
{
    private readonly List<Func<LedgerDetail, Task<bool>>> _owners = [];

    /// <summary>Whether a write was refused because of the size of the ledger.</summary>
    public static bool IsLedgerFull(Exception? error) =>
        error is ArgumentException or StoreUnavailableException { IsLedgerFull: true };

    /// <param name="drop">Removes one job's detail from the ledger, and returns whether the job had it.</param>
    public void Register(Func<LedgerDetail, Task<bool>> drop)
    {
        lock (_owners)
            _owners.Add(drop);
    }

    /// <summary>Returns whether any job has dropped the detail, so that a refused write may now succeed.</summary>
    public async Task<bool> DropAsync(LedgerDetail detail)
    {
        Func<LedgerDetail, Task<bool>>[] owners;
        lock (_owners)
            owners = [.. _owners];
        var dropped = await Task.WhenAll(owners.Select(drop => drop(detail)));
        return dropped.Contains(true);
    }
}

/// <summary>What a job can do without, in the order in which it is dropped.</summary>
internal enum LedgerDetail
{
    ErrorSites,
    UnfinishedRuns,
    ListedTimes,
}
