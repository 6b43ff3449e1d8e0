using System.Data;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>A session that looks at seats, and hears of those that have changed or are free. The simulation has its own.</summary>
internal interface IListeningSession : IAsyncDisposable
{
    Task OpenAsync(Action<string> changed, Action<string> free, CancellationToken cancellationToken);

    Task<List<SeenSeat>> LookAsync(List<string> elections, CancellationToken cancellationToken);

    /// <inheritdoc cref="DedicatedSession.IdleAsync"/>
    Task<Exception?> IdleAsync(Wake wake, long until);
}

internal sealed class ListeningSession(StoreConnections connections, PoolerCheck pooler, PostgresSchema schema, TimeProvider clock)
    : IListeningSession
{
    /// <summary>Tells all observers to look at the seats of these elections.</summary>
    public const string Tell = $"SELECT count(pg_notify('{Channel}', e)::text) FROM unnest($1::text[]) AS e";

    /// <summary>Tells all who wait for these seats that they are free, where nothing else wakes them.</summary>
    public const string TellFree = $"SELECT count(pg_notify('{FreeChannel}', e)::text) FROM unnest($1::text[]) AS e";

    private const string Channel = "aspire_election";
    private const string FreeChannel = "aspire_election_free";

    private DedicatedSession? _session;

    /// <summary>Sends <see cref="Tell"/> or <see cref="TellFree"/>.</summary>
    public static async Task TellAsync(NpgsqlConnection connection, string how, IEnumerable<string> elections, CancellationToken cancellationToken)
    {
        try
        {
            await connection.RunAsync([Sql.Of(how, elections.Column(e => e))], cancellationToken);
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // As when the queue is full. Who is not told looks by itself, a little later.
        }
    }

    public async Task OpenAsync(Action<string> changed, Action<string> free, CancellationToken cancellationToken)
    {
        _session = await connections.OpenSessionAsync(WaitStatement.Longest, RequestBound.Longest, cancellationToken);
        _session.Connection.Notification += (_, e) => (e.Channel == Channel ? changed : free)(e.Payload);
        await _session.RunAsync(() => ListenAsync(_session.Connection, cancellationToken), expected: PrimaryLocator.LongestPatience);
    }

    public Task<List<SeenSeat>> LookAsync(List<string> elections, CancellationToken cancellationToken) => _session!.QueryAsync(
        () => schema.QueryAsync(_session.Connection, [SeatQuery.Of(elections)], row => SeatQuery.Read(row, clock), cancellationToken));

    public Task<Exception?> IdleAsync(Wake wake, long until) => _session!.IdleAsync(wake, until);

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? default;

    private async Task ListenAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // A backend that other clients share must not be changed, so its observers only poll.
        if (await pooler.FindExclusiveBackendAsync(connection, cancellationToken) is not null)
        {
            await TableLocation.ApplyAsync(connection, connections, cancellationToken);
            await connection.RunAsync(
                [new($"SET application_name = '{SessionSettings.Name} observer'"), new("SET idle_session_timeout = 0"), new($"LISTEN {Channel}"), new($"LISTEN {FreeChannel}")],
                cancellationToken);
        }

        await schema.EnsureAsync(connection, cancellationToken);
    }
}
