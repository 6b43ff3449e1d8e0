using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>Reads the <see cref="MigrationRecord"/>. Only the migrator's loop changes its state.</summary>
/// <param name="context">The context of the main election.</param>
/// <param name="migrationElection">The name of the migration election.</param>
/// <param name="database">The election's store, or null if it has no database to create.</param>
/// <param name="wake">Set when a read has ended.</param>
internal sealed class StoreProbe(
    ElectionContext context, string migrationElection, IDatabaseStore? database, WakeSignal wake)
{
    /// <summary>How long the store may take before the database decides alone.</summary>
    private static readonly TimeSpan OutageTime = TimeSpan.FromSeconds(3);

    private Task<MigrationRecord>? _reading;
    private Leadership? _readingUnder;
    private long? _pendingSince;

    /// <summary>The result of the last read that has succeeded, or null.</summary>
    public MigrationRecord? Record { get; private set; }

    /// <summary>The term of the migration lease that this node held before it read the record, or null.</summary>
    public Leadership? ReadUnder { get; private set; }

    /// <summary>Why the last read has failed, or null.</summary>
    public string? Error { get; private set; }

    public StoreFinding Finding
    {
        get
        {
            if (_pendingSince is { } since && context.Clock.GetElapsedTime(since) >= OutageTime)
                return StoreFinding.Unavailable;

            if (Record is null)
                return StoreFinding.Unknown;

            return Record.Job.State?.Status switch
            {
                LeaderJobStatus.Done => StoreFinding.Done,
                LeaderJobStatus.Running => StoreFinding.Running,
                _ => StoreFinding.NotDone,
            };
        }
    }

    /// <summary>Begins a read, unless one is in progress.</summary>
    public void Read(Leadership? lease, CancellationToken stopping)
    {
        if (_reading is not null)
            return;

        _pendingSince ??= context.Clock.GetTimestamp();
        _readingUnder = lease;
        _reading = ReadAsync(holdsLease: lease is not null, stopping);
        wake.SetAfter(_reading);
    }

    /// <summary>Takes the result of a read that has ended. Returns whether there is a new record.</summary>
    public bool Collect()
    {
        if (_reading is not { IsCompleted: true } reading)
            return false;

        _reading = null;
        if (!reading.IsCompletedSuccessfully)
        {
            Error = Describe(reading.Exception?.InnerException ?? new TaskCanceledException());
            return false;
        }

        Error = null;
        Record = reading.Result;
        ReadUnder = _readingUnder;
        _pendingSince = null;
        return true;
    }

    /// <summary>Reads once, and creates a missing database. Any thread may call it.</summary>
    public async Task<MigrationRecord> ReadAsync(bool holdsLease, CancellationToken cancellationToken)
    {
        // The record may be another environment's, in which case this node must neither trust nor change it.
        context.Environment?.Begin();
        var record = await ReadOrCreateAsync(holdsLease, cancellationToken);
        if (context.Environment is { } environment)
            await environment.WaitAsync(cancellationToken);

        return record;
    }

    private async Task<MigrationRecord> ReadOrCreateAsync(bool holdsLease, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        using var call = context.Threads.Isolate(cancellationToken);
        try
        {
            return await ReadOnceAsync();
        }
        catch (StoreUnavailableException failure) when (database is not null && !context.Node.IsPassive)
        {
            if (await database.CreateIfMissingAsync(failure, call.Token) is not { } creation)
                throw;
            if (creation.ByThisNode)
                JobLog.DatabaseCreated(context.Logger, context.Election, creation.Database);
            return await ReadOnceAsync();
        }

        // The timeout protects against a store that ignores its cancellation token.
        Task<MigrationRecord> ReadOnceAsync() =>
            MigrationRecord.ReadAsync(context.Store, context.Election, migrationElection, holdsLease, call.Token)
                .WaitAsync(context.Times.LeaseDuration + RequestTimeout.Max, context.Clock, call.Token);
    }

    /// <summary>Omits the message of a driver's exception, because it may quote the connection string.</summary>
    private string Describe(Exception exception) => exception is StoreUnavailableException
        ? exception.Message
        : $"reading from the {context.Store.Kind} store failed with {exception.GetType().Name}; " +
            "check its address and that it is running";
}
