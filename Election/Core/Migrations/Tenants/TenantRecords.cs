using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Migrations;

/// <summary>
/// Records which tenants have one step's migrations, in the ledger of each tenant's lease. A record lists the latest
/// versions, because two builds run together during a rollout.
/// </summary>
/// <param name="store">The election's store.</param>
/// <param name="leases">Names the tenants' elections.</param>
/// <param name="version">Identifies the step and its migrations.</param>
internal sealed class TenantRecords(IElectionStore store, TenantLeases leases, string version)
{
    private const string Key = MigrationRecord.Key + JobRecord.VersionsSuffix;
    private const int BatchSize = 256;
    private const int MaxConcurrentReads = 32;

    /// <summary>Returns those of the keys that have a record.</summary>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public async Task<List<string>> FindAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        var readValues = StoreCapabilities.Of(store).ReadValuesAsync;
        List<string> found = [];
        foreach (var batch in keys.Chunk(readValues is null ? MaxConcurrentReads : BatchSize))
        {
            var elections = Array.ConvertAll(batch, leases.ElectionOf);
            IReadOnlyDictionary<string, string>[] ledgers = readValues is null
                ? await Task.WhenAll(elections.Select(name => store.ReadAsync(name, Key, cancellationToken).AsTask()))
                : await readValues(elections, [Key], cancellationToken);
            found.AddRange(batch.Where((_, index) => VersionsIn(ledgers[index]).Contains(version)));
        }

        return found;
    }

    /// <summary>Reads the record of a tenant whose lease this node holds.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync(Term term, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        return VersionsIn(await store.ReadAsync(term.Election, Key, cancellationToken));
    }

    public bool IsAmong(IReadOnlyList<string> versions) => versions.Contains(version);

    /// <summary>Adds this build to the stored record or removes it, and returns the result.</summary>
    public async Task<IReadOnlyList<string>> WriteAsync(
        Term term, IReadOnlyList<string> stored, bool hasSucceeded, CancellationToken cancellationToken)
    {
        if (IsAmong(stored) == hasSucceeded)
            return stored;

        using var untraced = Untraced.Start("tenants");
        var versions = JobRecord.Recent(hasSucceeded ? stored.Append(version) : stored.Except([version]));
        await store.WriteAsync(term, Key, JobRecord.ToJson(versions), cancellationToken);
        return versions;
    }

    private static IReadOnlyList<string> VersionsIn(IReadOnlyDictionary<string, string> entries) =>
        JobRecord.ParseVersions(entries.GetValueOrDefault(Key));
}
