using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// One observer's stream of sightings. It is equivalent to an async iterator over a subscription, but avoids that
/// overhead in a process with ten thousand elections.
/// </summary>
internal sealed class Observation(Observations observations, string election, CancellationToken cancellation)
    : IAsyncEnumerable<Sighting>, IAsyncEnumerator<Sighting>
{
    private readonly NewsQueue<Sighting> _news = new(Observations.Kept);
    private CancellationTokenSource? _either;
    private ObservedSeat? _seat;
    private Sighting? _current;

    public Sighting Current
    {
        get
        {
            if (_current is null && _news.TryRead(out var next))
                _current = next;
            return _current!;
        }
    }

    /// <summary>Creates a separate observer for each enumeration, which either cancellation token stops.</summary>
    public IAsyncEnumerator<Sighting> GetAsyncEnumerator(CancellationToken cancellationToken)
    {
        if (!cancellation.CanBeCanceled || !cancellationToken.CanBeCanceled || cancellation == cancellationToken)
            return new Observation(observations, election, cancellation.CanBeCanceled ? cancellation : cancellationToken);
        var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, cancellationToken);
        return new Observation(observations, election, either.Token) { _either = either };
    }

    public ValueTask<bool> MoveNextAsync()
    {
        using var detached = CallerContext.Leave();
        if (_seat is not null)
        {
            // Consume the current item even if the caller did not read it.
            _ = Current;
            _current = null;
        }
        else
        {
            if (cancellation.IsCancellationRequested)
                return ValueTask.FromCanceled<bool>(cancellation);
            _seat = observations.Join(election, this);
        }

        return _news.WaitAsync(cancellation);
    }

    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        if (Interlocked.Exchange(ref _seat, null) is { } seat)
        {
            observations.Leave(seat, this);
            // Release a reader on another thread, which would otherwise wait forever.
            End(null);
        }

        _either?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Queues a sighting. If the observer is too slow, its oldest sighting is dropped.</summary>
    public void Tell(Sighting sighting)
    {
        if (!_news.Add(sighting))
            observations.Dropped(election);
    }

    /// <summary>Completes the stream after the queued sightings, optionally with an error.</summary>
    public void End(Exception? reason) => _news.End(reason);
}
