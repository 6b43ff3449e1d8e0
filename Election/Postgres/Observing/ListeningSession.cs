using System.Data;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// A session that reads leases and receives notifications when they change or are released. The simulation has a
/// separate implementation.
/// </summary>
internal interface IListeningSession : IAsyncDisposable
{
    Task OpenAsync(Action<string> onChanged, Action<string> onReleased, CancellationToken cancellationToken);

    Task<List<LeaseSnapshot>> ReadLeasesAsync(List<string> elections, CancellationToken cancellationToken);

    /// <summary>Sends an empty notification on each channel.</summary>
    Task WakeAsync(List<string> channels, CancellationToken cancellationToken);

    /// <inheritdoc cref="DedicatedSession.IdleAsync"/>
    Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until);
}

internal sealed class ListeningSession(
    StoreConnections connections, PoolerCheck pooler, PostgresSchema schema, TimeProvider clock)
    : IListeningSession
{
    public const string ChangedChannel = "aspire_election";
    public const string ReleasedChannel = "aspire_election_free";

    /// <summary>Notifies all observers that the leases of the given elections have changed.</summary>
    public const string NotifyChanged =
        $"SELECT count(pg_notify('{ChangedChannel}', e)::text) FROM unnest($1::text[]) AS e";

    /// <summary>
    /// Notifies waiting candidates that the given leases were released, for when no lock release wakes them.
    /// </summary>
    public const string NotifyReleased =
        $"SELECT count(pg_notify('{ReleasedChannel}', e)::text) FROM unnest($1::text[]) AS e";

    private const string NotifyChannels = "SELECT count(pg_notify(c, '')::text) FROM unnest($1::text[]) AS c";

    private DedicatedSession? _session;

    /// <summary>Sends <see cref="NotifyChanged"/> or <see cref="NotifyReleased"/>.</summary>
    public static async Task NotifyAsync(
        NpgsqlConnection connection,
        string statement,
        IEnumerable<string> elections,
        CancellationToken cancellationToken)
    {
        try
        {
            await connection.RunAsync([Sql.Command(statement, elections.Column(e => e))], cancellationToken);
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // NOTIFY can fail, for example if the queue is full. Listeners then find the change with their next poll.
        }
    }

    public async Task OpenAsync(
        Action<string> onChanged, Action<string> onReleased, CancellationToken cancellationToken)
    {
        _session = await connections.OpenSessionAsync(WaitStatement.MaxDuration, RequestTimeout.Max, cancellationToken);
        _session.Connection.Notification += (_, e) => (e.Channel == ChangedChannel ? onChanged : onReleased)(e.Payload);
        await _session.RunAsync(
            () => ListenAsync(_session.Connection, cancellationToken), expected: PrimaryLocator.DefaultProbeDelay);
    }

    public Task<List<LeaseSnapshot>> ReadLeasesAsync(List<string> elections, CancellationToken cancellationToken) =>
        _session!.QueryAsync(
            () =>
                schema.QueryAsync(
                    _session.Connection,
                    [LeaseQuery.Create(elections)],
                    row => LeaseQuery.Read(row, clock),
                    cancellationToken));

    public Task WakeAsync(List<string> channels, CancellationToken cancellationToken) =>
        _session!.RunAsync(() => NotifyAsync(_session.Connection, NotifyChannels, channels, cancellationToken));

    public Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until) => _session!.IdleAsync(wakeSignal, until);

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? default;

    private async Task ListenAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // A server backend that a pooler shares with other clients must not be reconfigured, so observers poll instead
        // of using LISTEN.
        if (await pooler.FindExclusiveBackendAsync(connection, cancellationToken) is not null)
        {
            await TableLocation.ApplyAsync(connection, connections, cancellationToken);
            await connection.RunAsync(
                [
                    new($"SET application_name = '{SessionSettings.Name} observer'"),
                    new("SET idle_session_timeout = 0"),
                    new($"LISTEN {ChangedChannel}"),
                    new($"LISTEN {ReleasedChannel}"),
                ],
                cancellationToken);
        }

        await schema.EnsureAsync(connection, cancellationToken);
    }
}
