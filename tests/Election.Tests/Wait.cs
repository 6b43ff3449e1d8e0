using System.Diagnostics;

namespace AspireElection;

/// <summary>For what comes true by itself.</summary>
internal static class Wait
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <param name="holds">Is asked until it is true.</param>
    /// <param name="what">For the failure.</param>
    /// <param name="told">What else the failure tells.</param>
    /// <param name="within">How long it may take at most.</param>
    public static async Task UntilAsync(Func<Task<bool>> holds, string what, Func<string>? told = null, TimeSpan? within = null)
    {
        var longest = within ?? Limit;
        var waited = Stopwatch.StartNew();
        while (!await holds())
        {
            if (waited.Elapsed > longest)
                throw new TimeoutException($"Not within {longest.TotalSeconds} s: {what}.\n{told?.Invoke()}");
            // A poll can render a whole page, so long waits back off. Benchmarks need the full resolution.
            var pauseMs = TimingBounds.Enforced ? 5 : Math.Clamp(waited.ElapsedMilliseconds / 10, 5, 50);
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs));
        }
    }

    public static Task UntilAsync(Func<bool> holds, string what, Func<string>? told = null, TimeSpan? within = null) =>
        UntilAsync(() => Task.FromResult(holds()), what, told, within);
}
