using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>What is no seat goes through the user's pool: members and ledger.</summary>
internal sealed class PooledStatements(ConnectionSettings settings, PostgresSchema schema, PostgresErrors errors, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan WayFor = TimeSpan.FromMilliseconds(200);

    /// <summary>So many run at once: hundreds of elections must not take a connection each.</summary>
    private readonly SemaphoreSlim _few = new(4);
    private volatile bool _hasTables;
    private volatile Task _way = Task.CompletedTask;

    /// <summary>Hundreds of seats were just taken, and more may follow: what their leaders have to write would take the server from those.</summary>
    public void MakeWay() => _way = Task.Delay(WayFor, clock);

    /// <summary>The rows of the answer. The statements are asked for when the connection is there, and anew for each repeat.</summary>
    public async Task<List<T>> QueryAsync<T>(Func<NpgsqlBatchCommand[]> statements, Func<NpgsqlDataReader, T> row, CancellationToken cancellationToken)
    {
        await _way.WaitAsync(cancellationToken);
        for (var repeated = 0; ; repeated++)
        {
            await _few.WaitAsync(cancellationToken);
            try
            {
                await using var connection = await settings.Source.OpenConnectionAsync(cancellationToken);
                // The pool takes it back.
                if (settings.Schema is { } own)
                    await connection.RunAsync([Sql.Of("SELECT set_config('search_path', $1, false)", Sql.Quoted(own))], cancellationToken);
                if (!_hasTables)
                    await schema.EnsureAsync(connection, cancellationToken);
                _hasTables = true;
                var isAlone = false;
                // What the server says where it gave up waiting for its standbys, and kept the write.
                connection.Notice += (_, told) => isAlone |= told.Notice.Routine == "SyncRepWaitForLSN";
                var rows = await connection.QueryAsync(statements(), row, cancellationToken);
                return isAlone
                    ? throw errors.Unfit("the write waits for a synchronous standby that is away; bring it back, or take it out of synchronous_standby_names")
                    : rows;
            }
            catch (PostgresException exception) when (repeated == 0 && exception.SqlState == PostgresErrorCodes.UndefinedTable)
            {
                _hasTables = false;
            }
            catch (PostgresException exception) when (PostgresErrors.AskToRepeat(exception, repeated) || (repeated == 0 && exception.SqlState == PostgresErrorCodes.IdleSessionTimeout))
            {
                // Nothing was done. The server ends a session of the pool where the user's role bears little silence.
            }
            catch (Exception exception) when (PostgresErrors.AreOfServer(exception))
            {
                throw errors.Unavailable(exception);
            }
            finally
            {
                _few.Release();
            }
        }
    }

    public Task RunAsync(Func<NpgsqlBatchCommand[]> statements, CancellationToken cancellationToken) => QueryAsync(statements, _ => true, cancellationToken);

    public void Dispose() => _few.Dispose();
}
