namespace AspireElection.Jobs;

/// <summary>
/// When a run that failed is tried again: after a pause that doubles each time, and never later than the job's next due time.
/// </summary>
public sealed record JobRetry
{
    /// <summary>First after 1 s, then after pauses of up to 5 minutes, until a run succeeds.</summary>
    public static JobRetry Default { get; } = new();

    /// <summary>A failed run is not repeated. The job runs again when it is due, and one that runs once under the next leader.</summary>
    public static JobRetry Never { get; } = new() { MostTimes = 0 };

    /// <summary>How often a failed run is repeated before the job waits until it is due; null for no limit.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is below 0.</exception>
    public int? MostTimes
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value ?? 0);
            field = value;
        }
    }

    /// <summary>The pause after the first failure, above 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is 0 or less.</exception>
    public TimeSpan FirstPause { get; init => field = AboveZero(value); } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause, above 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is 0 or less.</exception>
    public TimeSpan LongestPause { get; init => field = AboveZero(value); } = TimeSpan.FromMinutes(5);

    /// <summary>How long one run may take, above 0: then its token is cancelled, and it has failed. Null for no limit.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is 0 or less.</exception>
    public TimeSpan? TimeLimit { get; init => field = value is { } limit ? AboveZero(limit) : null; }

    /// <summary>The pause after so many failures in a row; null when there were too many.</summary>
    internal TimeSpan? PauseAfter(int failures)
    {
        if (failures > MostTimes)
            return null;
        // In seconds: so many doublings would leave the range of a duration.
        var seconds = FirstPause.TotalSeconds * Math.Pow(2, failures - 1);
        return seconds < LongestPause.TotalSeconds ? TimeSpan.FromSeconds(seconds) : LongestPause;
    }

    private static TimeSpan AboveZero(TimeSpan value)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero);
        return value;
    }
}
