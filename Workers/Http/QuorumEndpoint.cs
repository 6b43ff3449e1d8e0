using AspireElection.Stores.Quorum;

namespace AspireElection.Workers.Http;

/// <summary>The WebSocket endpoint that other quorum peers connect to.</summary>
internal static class QuorumEndpoint
{
    /// <summary>
    /// The WebSocket keep-alive interval is long because each ping wakes the process. The accepting side only cleans up
    /// dead connections; the connecting peer detects them and reconnects.
    /// </summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(20);

    public static void MapQuorum(this WebApplication app)
    {
        if (app.Services.GetService<QuorumStore>() is not { } peer)
            return;
        app.UseWebSockets(
            new WebSocketOptions { KeepAliveInterval = KeepAliveInterval, KeepAliveTimeout = KeepAliveInterval });
        app.Map("/quorum", async (HttpContext context) =>
        {
            if (!context.WebSockets.IsWebSocketRequest)
            {
                context.Response.StatusCode = StatusCodes.Status426UpgradeRequired;
                await context.Response.WriteAsync(
                    "this endpoint accepts only WebSocket connections from quorum peers\n");
                return;
            }

            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            await peer.ServeAsync(socket, context.RequestAborted);
        });
    }
}
