using System.Diagnostics;

namespace AspireElection;

/// <summary>Polls for conditions that become true asynchronously.</summary>
internal static class Wait
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Polls a condition until it is true, and throws <see cref="TimeoutException"/> if that takes too long.
    /// </summary>
    /// <param name="holds">The condition to poll.</param>
    /// <param name="what">Describes the condition in the failure message.</param>
    /// <param name="told">Provides additional diagnostics for the failure message.</param>
    /// <param name="within">The maximum time to wait. The default is 20 seconds.</param>
    public static async Task UntilAsync(Func<Task<bool>> holds, string what, Func<string>? told = null, TimeSpan? within = null)
    {
        var longest = within ?? Limit;
        var waited = Stopwatch.StartNew();
        while (!await holds())
        {
            if (waited.Elapsed > longest)
                throw new TimeoutException($"Condition not met within {longest.TotalSeconds} s: {what}.\n{told?.Invoke()}");
            // A poll can render a whole page, so long waits back off. Benchmarks need the full resolution.
            var pauseMs = TimingBounds.Enforced ? 5 : Math.Clamp(waited.ElapsedMilliseconds / 10, 5, 50);
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs));
        }
    }

    public static Task UntilAsync(Func<bool> holds, string what, Func<string>? told = null, TimeSpan? within = null) =>
        UntilAsync(() => Task.FromResult(holds()), what, told, within);
}
