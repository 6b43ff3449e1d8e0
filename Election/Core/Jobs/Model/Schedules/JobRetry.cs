namespace AspireElection.Jobs;

/// <summary>
/// The retry policy of a job or hosted service, and the time limit of a job. A failed run is retried after a delay that
/// doubles with each failure, but never later than a job's next scheduled run. Only a service's delay starts over
/// earlier, after a run that lasted ten times as long as the last delay, or both a minute and ten times
/// <see cref="InitialDelay"/>.
/// </summary>
public sealed record JobRetry
{
    /// <summary>
    /// Gets the default policy, which retries until a run succeeds, with delays that double from 1 second to 5 minutes.
    /// </summary>
    public static JobRetry Default { get; } = new();

    /// <summary>
    /// Gets a policy that never retries. The job runs again at its next scheduled time or, for a run-once job, under
    /// the next leader.
    /// </summary>
    public static JobRetry Never { get; } = new() { MaxRetries = 0 };

    /// <summary>
    /// Gets the maximum number of retries before a job waits for its next scheduled run, or a service for the next term
    /// or command. A service's count starts over with its delay. The default is null, which means no limit.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public int? MaxRetries
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value ?? 0);
            field = value;
        }
    }

    /// <summary>Gets the delay before the first retry. The default is 1 second.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is zero or negative.</exception>
    public TimeSpan InitialDelay { get; init => field = EnsurePositive(value); } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the maximum delay between retries. The default is 5 minutes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is zero or negative.</exception>
    public TimeSpan MaxDelay { get; init => field = EnsurePositive(value); } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets the maximum duration of one run of the job, after which its cancellation token is canceled. The run has
    /// then failed. It is retried if it throws. If it returns, the job runs again only when it is next due or
    /// requested. The default is null, which means no limit.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is zero or negative.</exception>
    public TimeSpan? TimeLimit { get; init => field = value is { } limit ? EnsurePositive(limit) : null; }

    /// <summary>
    /// Gets a value indicating whether a run continues in a planned stop or handover. Its token is then canceled
    /// 1 second (at most a quarter of the limit) before <see cref="ElectionOptions.DrainLimit"/> ends, and no other
    /// node leads until the run has ended. A lost lease still cancels it immediately. The default is false, and true is
    /// invalid for a hosted service.
    /// </summary>
    public bool FinishOnHandover { get; init; }

    internal bool Allows(int retries) => MaxRetries is null || retries <= MaxRetries;

    /// <summary>Returns the delay at a position in the doubling sequence, counted from 1.</summary>
    internal TimeSpan GetDelay(int level)
    {
        // Calculate with doubles, because repeated doubling would overflow a TimeSpan.
        var seconds = InitialDelay.TotalSeconds * Math.Pow(2, level - 1);
        return seconds < MaxDelay.TotalSeconds ? TimeSpan.FromSeconds(seconds) : MaxDelay;
    }

    private static TimeSpan EnsurePositive(TimeSpan value)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero);
        return value;
    }
}
