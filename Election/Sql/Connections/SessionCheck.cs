using System.Data.Common;
using System.Runtime.CompilerServices;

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
