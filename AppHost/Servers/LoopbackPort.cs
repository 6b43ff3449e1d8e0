using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace AspireElection.AppHost.Servers;

/// <summary>Ports of 127.0.0.1.</summary>
internal static class LoopbackPort
{
    /// <summary>A port that was free a moment ago; another process may take it before it is bound.</summary>
    public static int Free() => TryBind(0) ?? throw new InvalidOperationException("No port of 127.0.0.1 is free.");

    /// <summary>The preferred port where it is free, else any free one.</summary>
    public static int PreferredOrFree(int preferred) => (HasWildcardListener(preferred) ? null : TryBind(preferred)) ?? Free();

    /// <summary>Windows and macOS allow a bind to 127.0.0.1 while another process listens on all addresses, and divert its local traffic.</summary>
    private static bool HasWildcardListener(int port)
    {
        try
        {
            return !OperatingSystem.IsLinux() && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
                .Any(listener => listener.Port == port && (listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any)));
        }
        catch (NetworkInformationException)
        {
            return false; // The bind alone decides if the system does not list its listeners.
        }
    }

    private static int? TryBind(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return ((IPEndPoint)listener.LocalEndpoint).Port;
        }
        catch (SocketException)
        {
            return null; // taken, or not allowed: either way the caller needs another one
        }
    }
}
