using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace AspireElection.AppHost.Servers;

/// <summary>Finds free ports on 127.0.0.1.</summary>
internal static class LoopbackPort
{
    /// <summary>
    /// Returns a port that is currently free. Another process can still bind it before the caller does.
    /// </summary>
    public static int Free() => TryBind(0) ?? throw new InvalidOperationException("No port on 127.0.0.1 is free.");

    /// <summary>Returns the preferred port if it is free, and otherwise any free port.</summary>
    public static int PreferredOrFree(int preferred) =>
        (HasWildcardListener(preferred) ? null : TryBind(preferred)) ?? Free();

    /// <summary>
    /// Returns whether a process listens on the port on all addresses. Windows and macOS would still allow a bind to
    /// 127.0.0.1, and would divert that process's local traffic.
    /// </summary>
    private static bool HasWildcardListener(int port)
    {
        try
        {
            return !OperatingSystem.IsLinux() && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
                .Any(listener =>
                    listener.Port == port &&
                    (listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any)));
        }
        catch (NetworkInformationException)
        {
            return false; // The system does not list its listeners, so only binding the port can test it.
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
            return null; // The port is in use or not permitted. Either way, the caller needs another port.
        }
    }
}
