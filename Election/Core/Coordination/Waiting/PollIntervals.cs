namespace AspireElection.Jobs;

/// <summary>
/// The intervals at which one wait reads a job's state. They double up to a maximum, so the end of a short run is
/// noticed promptly, and a long run costs few reads.
/// </summary>
/// <param name="retryPeriod">The election's retry period, which can lower the maximum.</param>
internal sealed class PollIntervals(TimeSpan retryPeriod)
{
    private static readonly TimeSpan Max = TimeSpan.FromMilliseconds(250);

    private readonly TimeSpan _max = retryPeriod < Max ? retryPeriod : Max;
    private TimeSpan _next = TimeSpan.FromMilliseconds(4);

    public TimeSpan Next()
    {
        var interval = _next < _max ? _next : _max;
        _next = interval * 2;
        return interval;
    }
}
