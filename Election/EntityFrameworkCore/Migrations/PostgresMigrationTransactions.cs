using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Migrations;

/// <summary>
/// Configures each migration transaction of a context, so that PostgreSQL limits its lock waits, and releases its locks
/// if this machine vanishes. No pool or pooler passes the settings on.
/// </summary>
/// <remarks>It listens to EF Core's diagnostic events, because an existing context accepts no interceptor.</remarks>
internal sealed class PostgresMigrationTransactions : IObserver<KeyValuePair<string, object?>>, IAsyncDisposable
{
    private readonly DbContext _context;
    private readonly Dictionary<string, long> _settings;
    private readonly IDisposable? _subscription;

    public PostgresMigrationTransactions(DbContext context, TimeSpan leaseDuration, TimeSpan? lockTimeout)
    {
        _context = context;
        var leaseSeconds = (long)Math.Ceiling(leaseDuration.TotalSeconds);
        _settings = new()
        {
            // Keepalives cover a silent connection, and the timeout one with unacknowledged data. Both take three lease
            // durations.
            ["tcp_keepalives_idle"] = leaseSeconds,
            ["tcp_keepalives_interval"] = leaseSeconds,
            ["tcp_keepalives_count"] = 2,
            ["tcp_user_timeout"] = leaseSeconds * 3000,
            // Otherwise, a running statement would notice the closed connection only at its end.
            ["client_connection_check_interval"] = 1000,
        };
        if (lockTimeout is { } limit)
            _settings["lock_timeout"] = (long)limit.TotalMilliseconds;

        var listener = context.GetService<DiagnosticSource>() as DiagnosticListener;
        _subscription = listener?.Subscribe(this, name => name == RelationalEventId.TransactionStarted.Name);
    }

    /// <summary>
    /// Whether the settings also cover the commands between the transactions. The context must then have a server
    /// session to itself, and keep it open until this object is disposed.
    /// </summary>
    public bool CoversSession { get; init; }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is not TransactionEventData data || data.Context != _context)
            return;

        if (data.EventId != RelationalEventId.TransactionStarted)
            return;

        // This method is synchronous, so the migration's own statements would otherwise leave the trace too.
        var span = Activity.Current;
        try
        {
            using var untraced = Untraced.Start("bookkeeping");
            Configure(data.Transaction);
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

    public async ValueTask DisposeAsync()
    {
        _subscription?.Dispose();
        if (!CoversSession)
            return;

        using var untraced = Untraced.Start("bookkeeping");
        try
        {
            await using var reset = _context.Database.GetDbConnection().CreateCommand();
            reset.CommandText = string.Join(';', _settings.Keys.Select(name => $"RESET {name}"));
            await reset.ExecuteNonQueryAsync();
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The settings have ended with their session.
        }
    }

    private static void Execute(DbTransaction transaction, string sql)
    {
        using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    private void Configure(DbTransaction transaction)
    {
        if (TrySet(transaction, _settings.Keys))
            return;

        // Support depends on the server's version and operating system.
        foreach (var name in _settings.Keys.ToList())
        {
            if (!TrySet(transaction, [name]))
                _settings.Remove(name);
        }
    }

    /// <summary>Applies all the settings in one round trip, or none if the server refuses one.</summary>
    private bool TrySet(DbTransaction transaction, IEnumerable<string> names)
    {
        var scope = CoversSession ? "SESSION" : "LOCAL";
        var statements = string.Concat(names.Select(name =>
            string.Create(CultureInfo.InvariantCulture, $"SET {scope} {name} = {_settings[name]};")));
        try
        {
            Execute(transaction, $"SAVEPOINT election_setting; {statements} RELEASE election_setting");
            return true;
        }
        catch (DbException refused) when (refused.SqlState is not null && !refused.IsTransient)
        {
            Execute(transaction, "ROLLBACK TO election_setting; RELEASE election_setting");
            return false;
        }
    }
}
