using System.Diagnostics;

namespace AspireElection;

/// <summary>Polls for conditions that become true asynchronously.</summary>
internal static class Wait
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Polls a condition until it is true, and throws <see cref="TimeoutException"/> if that takes too long.
    /// </summary>
    /// <param name="condition">The condition to poll.</param>
    /// <param name="description">Describes the condition in the failure message.</param>
    /// <param name="diagnostics">Provides additional diagnostics for the failure message.</param>
    /// <param name="within">The maximum time to wait. The default is 20 seconds.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, string description, Func<string>? diagnostics = null, TimeSpan? within = null)
    {
        var timeout = within ?? DefaultTimeout;
        var stopwatch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (stopwatch.Elapsed > timeout)
                throw new TimeoutException(
                    $"Condition not met within {timeout.TotalSeconds} s: {description}.\n{diagnostics?.Invoke()}");
            // Checking a condition can render a whole page, so long waits poll less often. Runs that enforce timing
            // bounds need the full 5 ms resolution.
            var delayMs = TimingBounds.Enforced ? 5 : Math.Clamp(stopwatch.ElapsedMilliseconds / 10, 5, 50);
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs));
        }
    }

    public static Task UntilAsync(
        Func<bool> condition, string description, Func<string>? diagnostics = null, TimeSpan? within = null) =>
        UntilAsync(() => Task.FromResult(condition()), description, diagnostics, within);
}
