using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Histories;

/// <summary>The client side of the simulated PostgreSQL session that listens for notifications.</summary>
internal sealed class SimulatedListeningSession(SessionClient client, SessionServer server) : IListeningSession
{
    private (Action<string> Changed, Action<string> Free)? _listeners;
    private WakeSignal? _idle;

    public Task OpenAsync(Action<string> onChanged, Action<string> onReleased, CancellationToken cancellationToken)
    {
        _listeners = (onChanged, onReleased);
        return client.RequestWithTimeoutAsync<bool>(
            "listen", responder => responder.Respond(client.IsListening = true), RequestTimeout.Max, cancellationToken);
    }

    public async Task<List<LeaseSnapshot>> ReadLeasesAsync(List<string> elections, CancellationToken cancellationToken)
    {
        // Sort the elections, because hash table order is not deterministic and a simulation seed would not replay.
        elections.Sort(StringComparer.Ordinal);
        var leases = await client.RequestWithTimeoutAsync<List<SessionServer.LeaseRead>>(
            "poll",
            responder => responder.Respond(elections.ConvertAll(server.ReadLease)),
            RequestTimeout.Max,
            cancellationToken);
        client.OnServerTime();
        return [.. elections.Zip(leases, ToSnapshot)];
    }

    public Task WakeAsync(List<string> channels, CancellationToken cancellationToken) =>
        throw new NotSupportedException("A simulated session has no thread to wake.");

    public async Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until)
    {
        _idle = wakeSignal;
        if (_listeners is not null)
            await wakeSignal.WaitUntilAsync(until);
        _idle = null;
        return _listeners is null ? new NpgsqlException("the listening connection broke") : null;
    }

    public void OnNotification(string election, bool isFree)
    {
        (isFree ? _listeners?.Free : _listeners?.Changed)?.Invoke(election);
        _idle?.Set();
    }

    public void End()
    {
        _listeners = null;
        _idle?.Set();
    }

    public ValueTask DisposeAsync()
    {
        End();
        return ValueTask.CompletedTask;
    }

    private LeaseSnapshot ToSnapshot(string election, SessionServer.LeaseRead read)
    {
        var leader = read is { Row: { OnReleased: false } row, Remaining.Ticks: > 0 }
            ? new Leader(row.Id.NodeId, row.Id.Incarnation, row.Address, row.Token, row.Since)
            : null;
        var endsAt = client.Owner.Host.Clock.After(leader is null ? TimeSpan.Zero : read.Remaining);
        var sighting = new Sighting(leader, endsAt, read.Row?.OnReleased ?? false);
        return new(election, sighting, read.Row?.LeaseDuration, read.ServerTime);
    }
}
