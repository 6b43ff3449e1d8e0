using AspireElection.Timing;

namespace AspireElection;

/// <summary>The pauses of a loop after what failed, from a retry period to a lease.</summary>
internal sealed class RetryPause(ElectionContext with)
{
    // Made when needed: most of thousands of elections never pause.
    private Backoff? _backoff;
    private Wake? _wake;
    private volatile bool _stops;

    /// <summary>Whether the node stops.</summary>
    public bool Stops => _stops;

    /// <summary>The store answered.</summary>
    public void Reset() => _backoff = null;

    /// <summary>Longer each time, until the node stops.</summary>
    public ValueTask NextAsync() => ForAsync((_backoff ??= new(with.Times.RetryPeriod, with.Times.Lease, with.Random)).Next());

    /// <summary>For this time, until the node stops.</summary>
    public async ValueTask ForAsync(TimeSpan time)
    {
        var wake = new Wake(with.Clock, with.Times.Slice);
        // A full fence, as in Stop: one of both sees the other.
        Interlocked.Exchange(ref _wake, wake);
        if (!_stops)
            await wake.WaitUntilAsync(with.Clock.After(time));
        _wake = null;
    }

    /// <summary>The node stops: there are no pauses any more.</summary>
    public void Stop()
    {
        _stops = true;
        Interlocked.Exchange(ref _wake, null)?.Set();
    }
}
