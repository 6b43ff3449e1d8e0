using System.Net;
using System.Net.Sockets;

namespace AspireElection.Tests;

/// <summary>
/// Allocates local ports for servers that must know their port before they start. No port is returned twice, and none
/// is in the ephemeral range, where another server or an outgoing connection could take it before the server starts.
/// </summary>
internal static class FreePorts
{
    private const int First = 15_000;
    private const int Last = 32_000;

    private static readonly HashSet<int> s_allocated = [];

    public static int Next()
    {
        lock (s_allocated)
        {
            while (s_allocated.Count < Last - First)
            {
                var port = Random.Shared.Next(First, Last);
                if (s_allocated.Add(port) && IsFree(port))
                    return port;
            }
        }

        throw new InvalidOperationException($"No port from {First} to {Last} is free.");
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
