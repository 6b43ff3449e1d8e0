using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>Reads the <see cref="MigrationRecord"/>, waiting for a store that is unavailable.</summary>
/// <param name="context">The context of the main election.</param>
/// <param name="migrationElection">The name of the migration election.</param>
/// <param name="job">This build's migrations, whose versioned steps remember each record.</param>
/// <param name="database">The election's store, or null if it has no database to create.</param>
/// <param name="progress">Advances when a read first shows that this build's migrations have succeeded.</param>
internal sealed class MigrationReader(
    ElectionContext context,
    string migrationElection,
    MigrationJob job,
    IDatabaseStore? database,
    MigrationProgress progress)
{
    private readonly Lazy<Task> _advance = new(() => progress.AdvanceAsync(MigrationState.Migrated));

    public async Task<MigrationRecord> ReadAsync(
        WaitLog? log, CancellationToken cancellationToken, bool holdsLease = false)
    {
        var record = await PeekAsync(log, cancellationToken, holdsLease);
        await AdvanceAsync(record);
        return record;
    }

    /// <summary>Lets work start if the record shows that this build's migrations have succeeded.</summary>
    public async Task AdvanceAsync(MigrationRecord record)
    {
        if (progress.State == MigrationState.Pending && record.Job.Versions.Contains(job.Version))
            await _advance.Value;
    }

    /// <summary>Reads the record without advancing the state of this process.</summary>
    public async Task<MigrationRecord> PeekAsync(
        WaitLog? log, CancellationToken cancellationToken, bool holdsLease = false)
    {
        using var call = context.Threads.Isolate(cancellationToken);
        var backoff = new Backoff(TimeSpan.FromMilliseconds(100), context.Times.RetryPeriod, context.Random);
        while (true)
        {
            try
            {
                var record = await ReadOrCreateAsync(holdsLease, call.Token);
                job.VersionedSteps.Remember(record);
                return record;
            }
            catch (Exception exception)
            {
                cancellationToken.ThrowIfCancellationRequested();
                log?.Report($"the store is unavailable: {Describe(exception)}");
            }

            await Task.Delay(backoff.Next(), context.Clock, cancellationToken);
        }
    }

    /// <summary>Omits the message of a driver's exception, because it may quote the connection string.</summary>
    private string Describe(Exception exception) => exception is StoreUnavailableException
        ? exception.Message
        : $"reading from the {context.Store.Kind} store failed with {exception.GetType().Name}; " +
            "check its address and that it is running";

    private async Task<MigrationRecord> ReadOrCreateAsync(bool holdsLease, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadOnceAsync();
        }
        catch (StoreUnavailableException failure) when (database is not null && !context.Node.IsPassive)
        {
            if (await database.CreateIfMissingAsync(failure, cancellationToken) is not { } creation)
                throw;
            if (creation.ByThisNode)
                JobLog.DatabaseCreated(context.Logger, context.Election, creation.Database);
            return await ReadOnceAsync();
        }

        // The timeout protects against a store that ignores its cancellation token.
        Task<MigrationRecord> ReadOnceAsync() =>
            MigrationRecord.ReadAsync(context.Store, context.Election, migrationElection, holdsLease, cancellationToken)
                .WaitAsync(context.Times.LeaseDuration + RequestTimeout.Max, context.Clock, cancellationToken);
    }
}
