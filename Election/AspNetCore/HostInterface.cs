using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace AspireElection.AspNetCore;

/// <summary>Finds the network address of this machine, container or pod.</summary>
internal static class HostInterface
{
    /// <summary>
    /// Returns an address of this host, preferring interfaces that have a gateway and IPv4 over IPv6. Returns null if
    /// the host has only loopback addresses.
    /// </summary>
    public static IPAddress? FindAddress()
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces()
                .Where(i => i.OperationalStatus != OperationalStatus.Down)
                .Select(i => i.GetIPProperties())
                // Interfaces without a gateway, such as a container engine's bridges, are unreachable from other hosts.
                .OrderBy(i => i.GatewayAddresses.Count == 0)
                .SelectMany(i =>
                    i.UnicastAddresses.Select(a => a.Address)
                        .OrderBy(a => a.AddressFamily != AddressFamily.InterNetwork))
                .FirstOrDefault(a => !IPAddress.IsLoopback(a) && !a.IsIPv6LinkLocal);
        }
        catch (NetworkInformationException)
        {
            // Some platforms do not allow listing the network interfaces.
            return null;
        }
    }
}
