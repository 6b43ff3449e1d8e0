using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The client side of the session that listens for notifications.</summary>
internal sealed class ListeningEnd(SessionClient client, SessionServer server) : IListeningSession
{
    private (Action<string> Changed, Action<string> Free)? _listeners;
    private Wake? _idle;

    public Task OpenAsync(Action<string> changed, Action<string> free, CancellationToken cancellationToken)
    {
        _listeners = (changed, free);
        return client.AskBoundedAsync<bool>("listen", answer => answer.Give(client.Listens = true), RequestBound.Longest, cancellationToken);
    }

    public async Task<List<SeenSeat>> LookAsync(List<string> elections, CancellationToken cancellationToken)
    {
        // Hash table order is not deterministic, so a seed would not replay.
        elections.Sort(StringComparer.Ordinal);
        var seats = await client.AskBoundedAsync<List<(TermRow? Row, bool IsHeld)>>(
            "poll", answer => answer.Give(elections.ConvertAll(server.LookAt)), RequestBound.Longest, cancellationToken);
        return [.. elections.Zip(seats, (election, seat) => new SeenSeat(election, SightingOf(seat.Row, seat.IsHeld), seat.Row?.Lease))];
    }

    public async Task<Exception?> IdleAsync(Wake wake, long until)
    {
        _idle = wake;
        if (_listeners is not null)
            await wake.WaitUntilAsync(until);
        _idle = null;
        return _listeners is null ? new NpgsqlException("the listening connection broke") : null;
    }

    public void Hear(string election, bool isFree)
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

    private Sighting SightingOf(TermRow? row, bool isHeld) => new(
        isHeld && row is { Released: false } ? new Leader(row.Id.NodeId, row.Id.Incarnation, row.Address, row.Token, row.Since) : null,
        client.Owner.Host.Clock.After(row?.Lease ?? TimeSpan.Zero),
        row?.Released ?? false);
}
