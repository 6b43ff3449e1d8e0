using AspireElection.Migrations;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Holds a host's start until the migrations have succeeded, so that it never uses an old schema.</summary>
internal static class HostMigrations
{
    public const string DatabaseAdvice =
        "SQL migrations need an NpgsqlDataSource among the host's services, " +
        "or an election that uses UsePostgres(name).";

    /// <exception cref="InvalidOperationException">The migrations have no database, or fail in a test.</exception>
    public static Task WaitAsync(Candidate candidate, CancellationToken cancellationToken)
    {
        var store = StoreCapabilities.Of(candidate.Store);
        if (candidate.Context.Node.IsPassive || store.NeedsListener)
            return Task.CompletedTask;

        var workload = candidate.Work.Workload;
        // A test may replace the store that provides the database, because it needs none.
        if (workload.Find(MigrationJob.JobName) is JobDefinition { Job: MigrationJob { SkipReason: { } reason } } &&
            !store.IsLedByTest)
        {
            throw new InvalidOperationException(
                $"The migrations of election '{candidate.Election}' cannot run: {reason}. {DatabaseAdvice}");
        }

        if (workload.Migrator is not { State: not MigrationState.Verified } migrator)
            return Task.CompletedTask;

        return candidate.Work.SuperviseAsync(migrator.Slot.Definition, MigrateAsync, cancellationToken);

        Task MigrateAsync(CancellationToken token)
        {
            var migrated = migrator.WaitForHostAsync(token);
            // The member list shows the replica meanwhile. It could not work as the leader before its host has started.
            candidate.Lifetime.TryStartSuspended(workload.Context!.Admission.Restrict);
            return migrated;
        }
    }
}
