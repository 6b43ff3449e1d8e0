namespace AspireElection;

/// <summary>Exponential backoff with jitter, from an initial to a maximum delay.</summary>
internal sealed class Backoff(TimeSpan initial, TimeSpan max, Random random)
{
    private int _attempts;

    public void Reset() => _attempts = 0;

    public TimeSpan Next()
    {
        var delay = initial * (1 << Math.Min(_attempts++, 10));
        if (delay > max)
            delay = max;
        return delay * (0.5 + random.NextDouble() / 2);
    }
}
