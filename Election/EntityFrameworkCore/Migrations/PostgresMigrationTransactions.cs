using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Migrations;

/// <summary>
/// Makes PostgreSQL end a context's migration transactions, and release their locks, if this machine vanishes. The
/// settings end with each transaction, so no pool or pooler passes them on.
/// </summary>
/// <remarks>It listens to EF Core's diagnostic events, because an existing context accepts no interceptor.</remarks>
internal sealed class PostgresMigrationTransactions : IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private readonly DbContext _context;
    private readonly Dictionary<string, long> _settings;
    private readonly IDisposable? _subscription;

    public PostgresMigrationTransactions(DbContext context, TimeSpan leaseDuration)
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
        var listener = context.GetService<DiagnosticSource>() as DiagnosticListener;
        _subscription = listener?.Subscribe(this, name => name == RelationalEventId.TransactionStarted.Name);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is not TransactionEventData data || data.Context != _context)
            return;

        if (data.EventId == RelationalEventId.TransactionStarted)
            Configure(data.Transaction);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _subscription?.Dispose();

    private static void Execute(DbTransaction transaction, string sql)
    {
        using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    private void Configure(DbTransaction transaction)
    {
        foreach (var (name, value) in _settings.ToList())
        {
            Execute(transaction, "SAVEPOINT election_setting");
            try
            {
                Execute(transaction, string.Create(CultureInfo.InvariantCulture, $"SET LOCAL {name} = {value}"));
            }
            catch (DbException refused) when (refused.SqlState is not null && !refused.IsTransient)
            {
                // Support depends on the server's version and operating system.
                _settings.Remove(name);
                Execute(transaction, "ROLLBACK TO election_setting");
            }

            Execute(transaction, "RELEASE election_setting");
        }
    }
}
