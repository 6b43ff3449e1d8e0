using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Migrations;

/// <summary>
/// The recorded state of an election's migrations. Runs are recorded in the migration election's ledger, because their
/// term would fence the leader out of the main ledger. The main ledger holds the runs of earlier releases and the
/// successes that <see cref="LeaderMigrations"/> mirrors.
/// </summary>
/// <param name="Main">The record of the <c>migrations</c> job in the main ledger.</param>
/// <param name="Own">The record of the <c>migrations</c> job in the migration election's ledger.</param>
internal sealed record MigrationRecord(JobRecord Main, JobRecord Own)
{
    public const string Key = JobState.KeyPrefix + MigrationJob.JobName;

    /// <summary>
    /// The newer of the job records in the main ledger and the migration ledger, with the succeeded versions of both.
    /// </summary>
    public JobRecord Job { get; } = (Own.State is null || Main.State?.LastRun > Own.State.LastRun ? Main : Own) with
    {
        Versions = JobRecord.Recent([.. Main.Versions, .. Own.Versions]),
    };

    /// <summary>The successes of versioned steps that a leader has mirrored.</summary>
    public StepRecords MainSteps { get; private init; } = StepRecords.None;

    /// <summary>The successes of versioned steps that their runs have recorded.</summary>
    public StepRecords OwnSteps { get; private init; } = StepRecords.None;

    /// <summary>The turns of tenant steps that have begun. See <see cref="TenantTurn"/>.</summary>
    public IReadOnlyList<string> TenantTurns { get; private init; } = [];

    /// <summary>The term of the last run that began under the migration lease, or 0.</summary>
    public long LastTerm => Own.State?.LastTerm ?? 0;

    /// <summary>Whether a migration to the given version that began after the given term has succeeded.</summary>
    public bool HasSucceededSince(long term, string version) => Own.Runs.Any(run =>
        run.Term > term && run.HasSucceeded && run.Version == version &&
        (LastTerm != run.Term || Own.State?.Status != LeaderJobStatus.Running));

    /// <summary>
    /// False if the migration election's ledger could not be read, so that <see cref="Own"/> is empty.
    /// </summary>
    public bool IsComplete { get; private init; }

    /// <param name="ledger">The store that holds the ledgers of both elections.</param>
    /// <param name="election">The name of the main election.</param>
    /// <param name="migrationElection">The name of the migration election.</param>
    /// <param name="holdsLease">
    /// Whether the caller holds the migration lease. The migration record is then always complete.
    /// </param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public static async Task<MigrationRecord> ReadAsync(
        ILedger ledger, string election, string migrationElection, bool holdsLease, CancellationToken cancellationToken)
    {
        var main = await ledger.ReadAsync(election, Key, cancellationToken);
        return From(
            main,
            holdsLease
                ? await ledger.ReadAsync(migrationElection, Key, cancellationToken)
                : await SideElection.TryReadAsync(ledger, migrationElection, Key, cancellationToken));
    }

    /// <summary>
    /// Combines the main ledger's entries with the migration ledger, for <see cref="JobState.ReadAllAsync"/>.
    /// </summary>
    public static async Task<JobRecord> ReadForDisplayAsync(
        ILedger ledger,
        string election,
        IReadOnlyDictionary<string, string> entries,
        CancellationToken cancellationToken)
    {
        var main = RecordReader.Read(entries, MigrationJob.JobName);
        var isListed = JobCatalog.From(entries)?.Jobs.ContainsKey(MigrationJob.JobName) == true;
        // A read makes quorum peers create a Raft group, so read only if the election is known to have migrations.
        if (StoreCapabilities.Of(ledger).LedgerReadsNeedLeader && (main.IsSkipped || !isListed))
            return main;
        try
        {
            var own =
                await SideElection.TryReadAsync(ledger, MigrationLease.NameOf(election), Key, cancellationToken);
            return From(entries, own).Job;
        }
        catch (StoreUnavailableException) when (main.IsSkipped || !isListed)
        {
            // The store's permissions need not cover a migration election that the application does not use.
            return main;
        }
    }

    private static MigrationRecord From(
        IReadOnlyDictionary<string, string> main, IReadOnlyDictionary<string, string>? own) => new(
        RecordReader.Read(main, MigrationJob.JobName),
        own is null ? JobRecord.None : RecordReader.Read(own, MigrationJob.JobName))
        {
            MainSteps = StepRecords.From(main),
            OwnSteps = own is null ? StepRecords.None : StepRecords.From(own),
            TenantTurns = JobRecord.ParseVersions(own?.GetValueOrDefault(TenantTurn.Key)),
            IsComplete = own is not null,
        };
}
