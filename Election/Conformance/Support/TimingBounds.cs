namespace AspireElection;

/// <summary>
/// Upper bounds on elapsed time that hold only on an idle machine. They are benchmarks, so only <c>./test timing</c>
/// enforces them; the other suites run the same tests for their behavior.
/// </summary>
internal static class TimingBounds
{
    /// <summary>
    /// The timeout for an operation that should complete immediately, on a machine whose cores are all busy.
    /// </summary>
    public static readonly TimeSpan Generous = TimeSpan.FromSeconds(20);

    /// <summary>Whether the environment variable <c>TIMING_BOUNDS</c> is 1, as in the timing suite.</summary>
    public static bool Enforced { get; } = Environment.GetEnvironmentVariable("TIMING_BOUNDS") == "1";

    /// <summary>
    /// Returns <paramref name="bound"/> if timing bounds are enforced, otherwise a longer timeout that only proves
    /// eventual progress.
    /// </summary>
    public static TimeSpan Limit(TimeSpan bound) => Enforced ? bound : bound + Generous;

    /// <summary>
    /// Fails if <paramref name="elapsed"/> exceeds the <see cref="Limit"/> of <paramref name="bound"/>.
    /// </summary>
    public static void AssertAtMost(TimeSpan bound, TimeSpan elapsed, string operation) =>
        Assert.True(
            elapsed <= Limit(bound),
            $"{operation} took {elapsed.TotalMilliseconds:0} ms; the limit is {Limit(bound).TotalMilliseconds:0} ms.");
}
