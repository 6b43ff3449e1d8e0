namespace AspireElection.Jobs;

/// <summary>The details that the jobs of one term drop from their ledger if it is full. Thread-safe.</summary>
internal sealed class LedgerDetails
{
    private readonly List<Func<Task<bool>>> _owners = [];

    /// <summary>Whether a write was refused because of the size of the ledger.</summary>
    public static bool IsLedgerFull(Exception? error) =>
        error is ArgumentException or StoreUnavailableException { IsLedgerFull: true };

    /// <param name="drop">Removes one job's details from the ledger, and returns whether it had any.</param>
    public void Register(Func<Task<bool>> drop)
    {
        lock (_owners)
            _owners.Add(drop);
    }

    /// <summary>Returns whether any details were dropped, so that a refused write may now succeed.</summary>
    public async Task<bool> DropAsync()
    {
        Func<Task<bool>>[] owners;
        lock (_owners)
            owners = [.. _owners];
        var dropped = await Task.WhenAll(owners.Select(drop => drop()));
        return dropped.Contains(true);
    }
}
