using System.Diagnostics;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// The monotonic clock of a test run. The timestamps of the events that the nodes print are converted to it.
/// </summary>
internal static class RunClock
{
    private static readonly long s_startedAt = Stopwatch.GetTimestamp();

    public static TimeSpan Now => Stopwatch.GetElapsedTime(s_startedAt);

    /// <summary>
    /// Converts a wall-clock timestamp from a process on this machine to the test run's monotonic clock. The timestamp
    /// must be recent, because the two clocks may drift.
    /// </summary>
    public static TimeSpan FromUtc(DateTime utc) => Now - (DateTime.UtcNow - utc);

    /// <summary>
    /// Waits for a condition, and throws a <see cref="TimeoutException"/> that describes it if the limit elapses.
    /// </summary>
    public static async Task UntilAsync(Func<bool> condition, TimeSpan limit, Func<string> describe)
    {
        var end = Now + limit;
        while (!condition())
        {
            if (Now > end)
                throw new TimeoutException($"Timed out after {limit.TotalSeconds:0.0} s waiting for {describe()}");
            await Task.Delay(TimeSpan.FromMilliseconds(TimingBounds.Enforced ? 2 : 10));
        }
    }
}
