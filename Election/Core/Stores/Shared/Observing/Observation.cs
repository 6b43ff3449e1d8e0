using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// One observer's stream of lease states. It is equivalent to an async iterator over a subscription, but avoids that
/// overhead in a process with ten thousand elections.
/// </summary>
internal sealed class Observation(Observations observations, string election, CancellationToken cancellation)
    : IAsyncEnumerable<Sighting>, IAsyncEnumerator<Sighting>
{
    private readonly NotificationQueue<Sighting> _queue = new(Observations.BufferSize);
    private CancellationTokenSource? _linkedCancellation;
    private ObservedLease? _lease;
    private Sighting? _current;

    public Sighting Current
    {
        get
        {
            if (_current is null && _queue.TryRead(out var next))
                _current = next;
            return _current!;
        }
    }

    /// <summary>Creates a separate observer for each enumeration, which either cancellation token stops.</summary>
    public IAsyncEnumerator<Sighting> GetAsyncEnumerator(CancellationToken cancellationToken)
    {
        if (!cancellation.CanBeCanceled || !cancellationToken.CanBeCanceled || cancellation == cancellationToken)
            return new Observation(
                observations, election, cancellation.CanBeCanceled ? cancellation : cancellationToken);
        var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, cancellationToken);
        return new Observation(observations, election, linked.Token) { _linkedCancellation = linked };
    }

    public ValueTask<bool> MoveNextAsync()
    {
        using var detached = CallerContext.Leave();
        if (_lease is not null)
        {
            // Consume the current item even if the caller did not read it.
            _ = Current;
            _current = null;
        }
        else
        {
            if (cancellation.IsCancellationRequested)
                return ValueTask.FromCanceled<bool>(cancellation);
            _lease = observations.Join(election, this);
        }

        return _queue.WaitAsync(cancellation);
    }

    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        if (Interlocked.Exchange(ref _lease, null) is { } lease)
        {
            observations.Leave(lease, this);
            // Release a reader on another thread, which would otherwise wait forever.
            Complete(null);
        }

        _linkedCancellation?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Queues an observed lease state. If the observer is too slow, the oldest queued state is dropped.
    /// </summary>
    public void Enqueue(Sighting sighting)
    {
        if (!_queue.Add(sighting))
            observations.ReportDropped(election);
    }

    /// <summary>Completes the stream after the queued lease states, optionally with an error.</summary>
    public void Complete(Exception? error) => _queue.Complete(error);
}
