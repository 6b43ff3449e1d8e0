namespace AspireElection.Jobs;

/// <summary>
/// The backoff of a job or service. A delay doubles with each exception or crash.
/// </summary>
/// <param name="Failures">The consecutive runs that threw.</param>
/// <param name="Level">The position of the last delay in the policy's sequence, or 0.</param>
/// <param name="Crashes">The consecutive runs whose node failed before it recorded a result.</param>
internal readonly record struct BackoffState(int Failures, int Level, int Crashes)
{
    /// <summary>Work is failing after this many failures in a row.</summary>
    public const int FailuresToReport = 3;

    /// <summary>Nodes also fail for unrelated reasons, so this many crashes are repeated without a delay.</summary>
    public const int ToleratedCrashes = 2;

    private const int MuchLonger = 10;

    /// <summary>Its multiples are evenly spread over the fractions, however many there are.</summary>
    private const double GoldenRatio = 0.6180339887;

    /// <summary>The number of crashes that count as failures.</summary>
    public int ExcessCrashes => Math.Max(Crashes - ToleratedCrashes, 0);

    /// <summary>A run of this length ends the count of crashes, and a service's backoff.</summary>
    public static TimeSpan StableTime(JobRetry policy) => TimeSpan.FromSeconds(
        Math.Clamp(policy.InitialDelay.TotalSeconds * MuchLonger, 60, TimeSpan.SecondsPerDay));

    /// <summary>Returns the state after a job threw. A slow failure has achieved no more than a quick one.</summary>
    public BackoffState AfterFailure(TimeSpan duration, JobRetry policy) =>
        new(Failures + 1, Level + 1, duration >= StableTime(policy) ? 0 : Crashes);

    /// <summary>A service may have done useful work, so its delay starts over after a much longer run.</summary>
    public BackoffState AfterServiceFailure(TimeSpan duration, JobRetry policy)
    {
        var isStable = duration >= StableTime(policy);
        var startsOver = isStable || duration / MuchLonger >= policy.GetDelay(Level);
        return (startsOver ? this with { Level = 0 } : this).AfterFailure(duration, policy);
    }

    public BackoffState AfterCrash() => this with { Crashes = Crashes + 1 };

    public BackoffState WithoutFailures() => new(0, 0, Crashes);

    /// <summary>Returns until when the work must not start after its latest crash, or null if it may start.</summary>
    /// <remarks>
    /// All work of a node crashes together. The delays are therefore spread over the second half of their length, in an
    /// order that reverses each time, so that the work that causes the crashes is soon the only one that is counted.
    /// </remarks>
    /// <param name="policy">The work's retry policy.</param>
    /// <param name="position">Distinguishes the work from the other work of its node.</param>
    /// <param name="now">The current time.</param>
    public DueTime? HoldAfterCrash(JobRetry policy, int position, Moment now)
    {
        var spread = position * GoldenRatio % 1;
        var share = 1 - ((Crashes % 2 == 1 ? spread : 1 - spread) / 2);
        return ExcessCrashes > 0 ? now.After(policy.GetDelay(ExcessCrashes) * share) : null;
    }
}
