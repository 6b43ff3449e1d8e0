using System.Diagnostics;

namespace AspireElection.Tests.AppHost;

internal static class Wait
{
    /// <summary>
    /// The timeout for a test step that starts processes. The AppHost and its resources need 15 s on two idle cores and
    /// many times that on busy ones.
    /// </summary>
    public static readonly TimeSpan Startup = TimeSpan.FromMinutes(3);

    /// <summary>
    /// Polls until there is a result. The timeout exception includes the last poll's reason for having no result.
    /// </summary>
    public static async Task<T> UntilAsync<T>(
        string description, TimeSpan timeout, Func<Task<(T? Result, string Reason)>> poll)
        where T : class
    {
        var reason = "never polled";
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < timeout; await Task.Delay(100))
        {
            try
            {
                (var result, reason) = await poll();
                if (result is not null) return result;
            }
            catch (Exception e)
                when (e is HttpRequestException or TaskCanceledException or System.Text.Json.JsonException)
            {
                reason = e.Message;
            }
        }

        throw new TimeoutException(
            $"Timed out after {timeout.TotalSeconds:0} s waiting for: {description}. Last status: {reason}");
    }

    public static Task<string> UntilTrueAsync(string description, TimeSpan timeout, Func<string?> problem) =>
        UntilAsync(description, timeout, () =>
            Task.FromResult(problem() is { } reason ? ((string?)null, reason) : ("yes", "")));
}
