using System.Net;

namespace AspireElection.AspNetCore;

/// <summary>Recognizes the hosts that only this machine can reach, without resolving a name.</summary>
internal static class Loopback
{
    /// <param name="host">The host as it appears in a URL, so an IPv6 address is in brackets.</param>
    public static bool Contains(string host)
    {
        if (Uri.CheckHostName(host) is not (UriHostNameType.IPv4 or UriHostNameType.IPv6))
            return host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

        return IPAddress.TryParse(host, out var address) &&
            IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
    }
}
