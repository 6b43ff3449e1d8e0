using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Migrations;

/// <summary>What the store says about one tenant and this build's migrations.</summary>
internal enum TenantOutcome
{
    None,
    Succeeded,
    Failed,
}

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

    private readonly string _failure = $"failed {version}";

    /// <summary>Returns the outcome of each key, in their order.</summary>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public async Task<List<TenantOutcome>> ReadAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        var readValues = StoreCapabilities.Of(store).ReadValuesAsync;
        List<TenantOutcome> outcomes = [];
        foreach (var batch in keys.Chunk(readValues is null ? MaxConcurrentReads : BatchSize))
        {
            var elections = Array.ConvertAll(batch, leases.ElectionOf);
            IReadOnlyDictionary<string, string>[] ledgers = readValues is null
                ? await Task.WhenAll(elections.Select(name => store.ReadAsync(name, Key, cancellationToken).AsTask()))
                : await readValues(elections, [Key], cancellationToken);
            outcomes.AddRange(ledgers.Select(ledger => OutcomeIn(Parse(ledger))));
        }

        return outcomes;
    }

    /// <summary>Reads the record of a tenant whose lease this node holds.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync(Term term, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        return Parse(await store.ReadAsync(term.Election, Key, cancellationToken));
    }

    public TenantOutcome OutcomeIn(IReadOnlyList<string> record)
    {
        if (record.Contains(version))
            return TenantOutcome.Succeeded;

        return record.Contains(_failure) ? TenantOutcome.Failed : TenantOutcome.None;
    }

    public Task AddSuccessAsync(Term term, IReadOnlyList<string> record, CancellationToken cancellationToken) =>
        WriteAsync(term, record.Except([_failure]).Append(version), cancellationToken);

    public Task AddFailureAsync(Term term, IReadOnlyList<string> record, CancellationToken cancellationToken) =>
        WriteAsync(term, record.Append(_failure), cancellationToken);

    public Task ClearAsync(Term term, CancellationToken cancellationToken) => WriteAsync(term, [], cancellationToken);

    private static IReadOnlyList<string> Parse(IReadOnlyDictionary<string, string> entries) =>
        JobRecord.ParseVersions(entries.GetValueOrDefault(Key));

    private async Task WriteAsync(Term term, IEnumerable<string> record, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        await store.WriteAsync(term, Key, JobRecord.ToJson(JobRecord.Recent(record)), cancellationToken);
    }
}
