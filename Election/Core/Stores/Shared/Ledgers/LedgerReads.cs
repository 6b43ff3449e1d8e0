namespace AspireElection.Stores;

internal static class LedgerReads
{
    /// <summary>Reads one value in the cheapest way that the store offers, or returns null if there is none.</summary>
    public static async ValueTask<string?> ReadValueAsync(
        this ILedger ledger, string election, string key, CancellationToken cancellationToken) =>
        StoreCapabilities.Of(ledger).ReadValueAsync is { } read
            ? await read(election, key, cancellationToken)
            : (await ledger.ReadAsync(election, key, cancellationToken)).GetValueOrDefault(key);
}
