using System.Diagnostics;
using System.Net.Sockets;

namespace AspireElection.AppHost;

/// <summary>Waits until an address accepts TCP connections.</summary>
internal static class TcpProbe
{
    /// <summary>
    /// Waits until the address accepts a TCP connection. Gives up without an error after 10 seconds, so that the caller
    /// proceeds either way.
    /// </summary>
    public static async Task WaitUntilListeningAsync(Uri address, CancellationToken cancellation)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < TimeSpan.FromSeconds(10);)
        {
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(address.Host, address.Port, cancellation);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(50, cancellation); // The server is not listening yet.
            }
        }
    }
}
