using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// Sends each new rendering of the election page to the browsers that have it open, as server-sent events.
/// </summary>
internal static class LiveUpdates
{
    private const int MaxOpenPages = 200;

    /// <summary>
    /// The size of each write to the event stream, in bytes. It limits how much the server buffers for a slow client.
    /// </summary>
    private const int ChunkSize = 32 * 1024;

    /// <summary>
    /// A client that does not accept a chunk of the event stream within this time is disconnected, so that it no longer
    /// counts toward the limit of open pages. The page's script reports a lost connection after an equal timeout.
    /// </summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    public static void MapLiveUpdates(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet(
            "/live",
            PageEndpoints.ToDelegate(http =>
                StreamAsync(http, page.Get<LiveBoards>(), page.Get<IHostApplicationLifetime>())));

    private static async Task<IResult> StreamAsync(
        HttpContext http, LiveBoards boards, IHostApplicationLifetime lifetime)
    {
        if (TimelineRange.Find(http.Request.Query["range"]) is not { } range)
            return Results.Text(
                $"The 'range' parameter must be one of: {string.Join(", ", TimelineRange.All.Select(r => r.Name))}",
                statusCode: StatusCodes.Status400BadRequest);
        if (boards.SubscriberCount >= MaxOpenPages)
            return Results.Text(
                $"The limit of {MaxOpenPages} open pages has been reached. Close another page.",
                statusCode: StatusCodes.Status503ServiceUnavailable);
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-store";
        // An election page that is open in a browser must not delay the shutdown of the application.
        using var stopping =
            CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping, http.RequestAborted);
        try
        {
            await http.Response.StartAsync(stopping.Token);
            await foreach (var rendering in boards[range].SubscribeAsync(stopping.Token))
                await SendAsync(http, rendering, stopping.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The browser closed the election page, or the application is stopping.
        }
        catch (OperationCanceledException)
        {
            http.Abort();
        }

        return Results.Empty;
    }

    private static async Task SendAsync(HttpContext http, ReadOnlyMemory<byte> rendering, CancellationToken stopping)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        for (var sent = 0; sent < rendering.Length; sent += ChunkSize)
        {
            timeout.CancelAfter(WriteTimeout);
            await http.Response.Body.WriteAsync(
                rendering[sent..Math.Min(rendering.Length, sent + ChunkSize)], timeout.Token);
            await http.Response.Body.FlushAsync(timeout.Token);
        }
    }
}
