using System.Diagnostics;

namespace AspireElection.Topology.Tests;

internal static class Wait
{
    /// <summary>
    /// The timeout for a step that starts processes. A topology needs 15 s on two idle cores and many times that on
    /// busy ones.
    /// </summary>
    public static readonly TimeSpan Startup = TimeSpan.FromMinutes(3);

    /// <summary>Polls until there is a result. The timeout exception includes the reason from the last poll.</summary>
    public static async Task<T> UntilAsync<T>(string what, TimeSpan limit, Func<Task<(T? Answer, string Reason)>> ask)
        where T : class
    {
        var reason = "never polled";
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < limit; await Task.Delay(100))
        {
            try
            {
                (var answer, reason) = await ask();
                if (answer is not null) return answer;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException or System.Text.Json.JsonException)
            {
                reason = e.Message;
            }
        }

        throw new TimeoutException($"Timed out after {limit.TotalSeconds:0} s waiting for: {what}. Last status: {reason}");
    }

    public static Task<string> UntilTrueAsync(string what, TimeSpan limit, Func<string?> problem) =>
        UntilAsync(what, limit, () => Task.FromResult(problem() is { } reason ? ((string?)null, reason) : ("yes", "")));
}
