using System.Data.Common;
using System.Diagnostics;
using System.Reflection;
using AspireElection.Jobs;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// Migrates a context on MySQL or MariaDB. Any DDL commits there, so a migration that has begun is not retried.
/// </summary>
/// <remarks>
/// It checks and records each migration in EF Core's event that precedes its commands. EF Core then holds its database
/// lock, so an earlier attempt has ended, and a failure to connect or to lock leaves no record.
/// </remarks>
internal sealed class MySqlMigration(DbContext context, string election, MigrationChecksums checksums)
    : IObserver<KeyValuePair<string, object?>>
{
    private readonly UnfinishedMigrations _unfinished = new(context, election);
    private readonly IMigrator _migrator = context.GetService<IMigrator>();
    private string? _begun;

    /// <summary>Permits another attempt of the election's unfinished migrations, also those of other builds.</summary>
    public async Task AllowRetryAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        if (!await context.GetService<IRelationalDatabaseCreator>().ExistsAsync(cancellationToken))
            return;

        await WithConnectionAsync(() =>
        {
            if (_unfinished.Exists())
                _unfinished.RemoveAll();
        });
    }

    public Task RunAsync(Func<CancellationToken, Task> migrate, CancellationToken cancellationToken) =>
        new SingleAttempt(context).ExecuteAsync(token => MigrateAsync(migrate, token), cancellationToken);

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is not MigrationEventData data || data.Migrator != _migrator)
            return;

        if (data.EventId != RelationalEventId.MigrationApplying)
            return;

        // This method is synchronous, so the migration's own statements would otherwise leave the trace too.
        var span = Activity.Current;
        try
        {
            using var untraced = Untraced.Start("bookkeeping");
            Begin(data.Migration.GetType().GetCustomAttribute<MigrationAttribute>()!.Id);
        }
        finally
        {
            Activity.Current = span;
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private async Task MigrateAsync(Func<CancellationToken, Task> migrate, CancellationToken cancellationToken)
    {
        var listener = context.GetService<DiagnosticSource>() as DiagnosticListener;
        using var subscription = listener?.Subscribe(this, name => name == RelationalEventId.MigrationApplying.Name);
        try
        {
            await migrate(cancellationToken);
        }
        catch (Exception failure) when (_begun is { } id && !cancellationToken.IsCancellationRequested)
        {
            var error = ErrorText.Of(failure);
            if (await TryRecordEndAsync(id, error))
                throw;

            throw new InvalidOperationException(Describe(id, error), failure);
        }

        if (_begun is { } last)
            await TryRecordEndAsync(last, error: "");
    }

    private void Begin(string id)
    {
        // EF Core begins a migration only after it has committed the previous one.
        if (_begun is { } previous)
            _unfinished.Remove(previous);

        _begun = null;
        var checksum = checksums.Of(context, id);
        _unfinished.Create();
        if (_unfinished.FindError(id, checksum) is { } error)
            throw new InvalidOperationException(Describe(id, error));

        _unfinished.Add(id, checksum);
        _begun = id;
    }

    /// <summary>Returns whether the migration is known to be applied, as after a failure of the seeding.</summary>
    private async Task<bool> TryRecordEndAsync(string id, string error)
    {
        using var untraced = Untraced.Start("bookkeeping");
        try
        {
            var isApplied = (await context.Database.GetAppliedMigrationsAsync()).Contains(id);
            await WithConnectionAsync(() =>
            {
                if (isApplied)
                    _unfinished.Remove(id);
                else
                    _unfinished.SetError(id, checksums.Of(context, id), error);
            });
            return isApplied;
        }
        catch (Exception exception) when (exception is DbException or InvalidOperationException)
        {
            // The row stays, and has no effect if the migration is applied.
            return false;
        }
    }

    private async Task WithConnectionAsync(Action action)
    {
        await context.Database.OpenConnectionAsync();
        try
        {
            action();
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    }

    private string Describe(string id, string error) =>
        $"The migration {id} of {context.GetType().Name} may be partly applied, so it is blocked: {error} Undo " +
        "its changes, and then send Run again to the job 'migrations', delete its row from " +
        $"{UnfinishedMigrations.Table}, or deploy a build that changes the migration.";
}
