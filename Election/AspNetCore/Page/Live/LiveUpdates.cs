using AspireElection.Dashboard.Timeline;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace AspireElection.Dashboard.Live;

/// <summary>Sends each new rendering to the pages that are open, as server-sent events.</summary>
internal static class LiveUpdates
{
    private const int MostPages = 200;

    /// <summary>As much as the server keeps for a slow reader: a whole page for each would be much memory.</summary>
    private const int Part = 32 * 1024;

    /// <summary>
    /// Whoever does not take a part in so long never reads, and keeps the place of another. The page itself says after this time that nothing comes.
    /// </summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(5);

    public static void MapLiveUpdates(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet("/live", PageEndpoints.Answer(http => OpenAsync(http, page.Get<LiveBoards>(), page.Get<IHostApplicationLifetime>())));

    /// <summary>The system would take megabytes for somebody who does not read, and it would be noticed minutes later.</summary>
    public static void KeepLittleForSlowReaders(SocketTransportOptions options) => options.CreateBoundListenSocket = endpoint =>
    {
        // The sockets that it accepts inherit it.
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SendBufferSize = 2 * Part;
        return socket;
    };

    private static async Task<IResult> OpenAsync(HttpContext http, LiveBoards boards, IHostApplicationLifetime lifetime)
    {
        if (TimelineRange.Named(http.Request.Query["range"]) is not { } range)
            return Results.Text($"range: one of {string.Join(", ", TimelineRange.All.Select(r => r.Name))}", statusCode: StatusCodes.Status400BadRequest);
        if (boards.Looking >= MostPages)
            return Results.Text($"{MostPages} pages are open already; close one.", statusCode: StatusCodes.Status503ServiceUnavailable);
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-store";
        // An open page must not hold up the stop of the application.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping, http.RequestAborted);
        try
        {
            await http.Response.StartAsync(end.Token);
            await foreach (var rendering in boards[range].LookAsync(end.Token))
                await SendAsync(http, rendering, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The page was closed, or the application stops.
        }
        catch (OperationCanceledException)
        {
            http.Abort();
        }

        return Results.Empty;
    }

    private static async Task SendAsync(HttpContext http, ReadOnlyMemory<byte> rendering, CancellationToken end)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(end);
        for (var sent = 0; sent < rendering.Length; sent += Part)
        {
            limit.CancelAfter(Lag);
            await http.Response.Body.WriteAsync(rendering[sent..Math.Min(rendering.Length, sent + Part)], limit.Token);
            await http.Response.Body.FlushAsync(limit.Token);
        }
    }
}
