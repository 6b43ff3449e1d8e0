using System.Data.Common;
using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>
/// Removes the sessions on a read-only server from the pool, which would otherwise keep lending them after a
/// switchover.
/// </summary>
internal sealed class DemotedSessions(Dialect dialect, SqlConnections connections)
{
    private const int MaxSessions = 1000;

    /// <summary>A server that stays read-only must not cause a new connection for every write.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private long _dueAt;

    /// <summary>Closes a connection whose write was refused, and ends its session and those like it.</summary>
    public async Task EndAsync(DbConnection refused, CancellationToken abort)
    {
        var (due, next) = (Volatile.Read(ref _dueAt), BootClock.Instance.After(MinInterval));
        DbConnection? connection = refused;
        try
        {
            if (BootClock.Instance.GetTimestamp() < due || Interlocked.CompareExchange(ref _dueAt, next, due) != due)
                return;
            var isDemoted = await dialect.FindDemotedSessionsAsync(connection, abort);
            for (var ended = 0; ended < MaxSessions; ended++)
            {
                await dialect.EndSessionAsync(connection, abort);
                await connections.CloseAsync(Interlocked.Exchange(ref connection, null));
                if (isDemoted is null)
                    return;
                connection = await connections.RentAsync(abort, waitsForKept: false);
                if (await QueryAsync(connection, isDemoted, abort))
                    continue;
                await connections.ReturnAsync(Interlocked.Exchange(ref connection, null));
                return;
            }
        }
        catch (DbException)
        {
            // The caller reports the refused write, and the next one continues with the remaining sessions.
        }
        finally
        {
            if (connection is not null)
                await connections.CloseAsync(connection);
        }
    }

    private async Task<bool> QueryAsync(DbConnection connection, string condition, CancellationToken abort)
    {
        await using var command = dialect.CreateCommand(connection, condition, []);
        return Convert.ToBoolean(await command.ExecuteScalarAsync(abort), CultureInfo.InvariantCulture);
    }
}
