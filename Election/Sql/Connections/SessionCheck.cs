using System.Data.Common;
using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>
/// Checks what the store assumes about a session, on each connection before its first statement: it commits each
/// statement, and it finds the same table as the earlier ones. The server's initialization, the pool's reset and the
/// application can each change that for some sessions only.
/// </summary>
internal sealed class SessionCheck(Dialect dialect, TableName table, SqlErrors errors, SearchPathCheck? searchPath)
{
    private readonly string? _query = dialect.DescribeSession(table);
    private readonly ConditionalWeakTable<DbConnection, string> _checked = [];
    private string? _location;

    /// <summary>
    /// Checks a connection that has just been opened, so that the check does not count toward a statement's timeout.
    /// </summary>
    public async Task CheckInAdvanceAsync(DbConnection connection)
    {
        var abort = new StatementAbort();
        using var limit = new CancellationTokenSource(RequestTimeout.Max, BootClock.Instance);
        using var registration = limit.Token.Register(() => abort.RequestAfter(TimeSpan.Zero));
        try
        {
            await EnsureSuitableAsync(connection, abort.Token);
            // The driver's cancellation may still be on its way, and would hit the connection's next statement.
            await registration.DisposeAsync();
            limit.Token.ThrowIfCancellationRequested();
        }
        catch (StoreUnavailableException)
        {
            // No statement may be waiting for this connection, so the first that gets it reports the problem.
        }
    }

    /// <exception cref="StoreUnavailableException">The session is unsuitable.</exception>
    public async Task EnsureSuitableAsync(DbConnection connection, CancellationToken abort)
    {
        if (_query is null || _checked.TryGetValue(connection, out _))
            return;
        await using var command = dialect.CreateCommand(connection, _query, []);
        command.CommandTimeout = (int)dialect.CommandTimeout.TotalSeconds;
        await using var row = await command.ExecuteReaderAsync(abort);
        if (!await row.ReadAsync(abort) || row[0] is not string location)
            throw errors.AutocommitIsOff();
        if (location.Length > 0 && Interlocked.CompareExchange(ref _location, location, null) is { } first &&
            first != location)
            throw errors.Moved(first, location);
        if (row.FieldCount > 1)
            searchPath?.Inspect(row);
        _checked.AddOrUpdate(connection, location);
    }
}
