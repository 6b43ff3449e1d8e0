using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Holds a host's start until the migrations have succeeded, so that it never uses an old schema.</summary>
internal static class HostMigrations
{
    public const string DatabaseAdvice =
        "SQL migrations need an NpgsqlDataSource among the host's services, " +
        "or an election that uses UsePostgres(name).";

    /// <summary>
    /// How long the migrations run before the election starts. A process that is starting spends most of its time on
    /// JIT compilation, so concurrent work would delay each.
    /// </summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(3);

    /// <param name="candidate">The candidate of an election that may have migrations.</param>
    /// <param name="login">A login to the database that is in progress.</param>
    /// <param name="startChecks">Fails if a server is unsuitable, in which case nothing may be migrated.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The migrations have no database, or fail in a test.</exception>
    public static async Task WaitAsync(
        Candidate candidate, Task login, Task startChecks, CancellationToken cancellationToken)
    {
        var store = StoreCapabilities.Of(candidate.Store);
        if (candidate.Context.Node.IsPassive || store.NeedsListener)
            return;

        var workload = candidate.Work.Workload;
        // A test may replace the store that provides the database, because it needs none.
        if (workload.Find(MigrationJob.JobName) is JobDefinition { Job: MigrationJob { SkipReason: { } reason } } &&
            !store.IsLedByTest)
        {
            throw new InvalidOperationException(
                $"The migrations of election '{candidate.Election}' cannot run: {reason}. {DatabaseAdvice}");
        }

        if (workload.Migrator is not { IsVerified: false } migrator)
            return;

        try
        {
            await new WaitLimit(candidate, migrator.Slot.Definition).RunAsync(MigrateAsync, cancellationToken);
        }
        catch (OperationCanceledException exception) when (cancellationToken.IsCancellationRequested)
        {
            var lastError = migrator.LastError is { } error ? $" The last attempt failed: {error}" : null;
            throw new OperationCanceledException(
                $"The host's start was canceled while the migrations of election '{candidate.Election}' were " +
                $"running. If HostOptions.StartupTimeout is set, it must exceed the longest migration.{lastError}",
                exception,
                cancellationToken);
        }

        async Task MigrateAsync(CancellationToken token)
        {
            using var early = candidate.Lifetime.BeginEarlyWait();
            migrator.StartAfter(login, startChecks);
            var migrated = migrator.WaitForHostAsync(token);
            await startChecks;
            // The member list shows the replica meanwhile.
            if (!await migrated.CompletesWithinAsync(HeadStart, candidate.Context.Clock, token))
                candidate.Lifetime.StartMigrating();

            await migrated;
        }
    }
}
