using System.Data;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>A session that looks at seats, and hears of those that have changed or are free. The simulation has its own.</summary>
internal interface IListeningSession : IAsyncDisposable
{
    Task OpenAsync(Action<string> changed, Action<string> free, CancellationToken cancellationToken);

    Task<List<SeenSeat>> LookAsync(List<string> elections, CancellationToken cancellationToken);

    /// <inheritdoc cref="Sql.IdleAsync"/>
    Task<Exception?> IdleAsync(Wake wake, long until);
}

internal sealed class ListeningSession(ConnectionSettings settings, PostgresSchema schema, TimeProvider clock) : IListeningSession
{
    /// <summary>Tells all observers to look at the seats of these elections.</summary>
    public const string Tell = $"SELECT count(pg_notify('{Channel}', e)::text) FROM unnest($1::text[]) AS e";

    /// <summary>Tells all who wait for these seats that they are free, where nothing else wakes them.</summary>
    public const string TellFree = $"SELECT count(pg_notify('{FreeChannel}', e)::text) FROM unnest($1::text[]) AS e";

    private const string Channel = "aspire_election";
    private const string FreeChannel = "aspire_election_free";

    private NpgsqlConnection? _connection;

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
        _connection = await settings.OpenAsync(WaitStatement.Longest, RequestBound.Longest, cancellationToken);
        await schema.EnsureAsync(_connection, cancellationToken);
        _connection.Notification += (_, told) => (told.Channel == Channel ? changed : free)(told.Payload);
        await _connection.RunAsync(
            [new($"SET application_name = '{SessionSettings.Name} observer'"), new("SET idle_session_timeout = 0"), new($"LISTEN {Channel}"), new($"LISTEN {FreeChannel}")], cancellationToken);
    }

    public Task<List<SeenSeat>> LookAsync(List<string> elections, CancellationToken cancellationToken) =>
        _connection!.QueryAsync([SeatQuery.Of(elections)], row => SeatQuery.Read(row, clock), cancellationToken);

    public Task<Exception?> IdleAsync(Wake wake, long until) => _connection!.IdleAsync(wake, until);

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? default;
}
