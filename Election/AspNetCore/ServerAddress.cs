using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace AspireElection.AspNetCore;

/// <summary>
/// Determines the address at which other nodes reach this node directly, without a proxy. It is known once the server
/// is listening.
/// </summary>
internal static class ServerAddress
{
    /// <param name="server">The host's web server.</param>
    /// <returns>An absolute URL, or null while the server is not listening.</returns>
    public static string? Resolve(IServer server)
    {
        if (server.Features.Get<IServerAddressesFeature>()?.Addresses is not { Count: > 0 } addresses)
            return null;
        // Other nodes cannot connect to a Unix socket or a named pipe. A starting server lists the port 0 until it has
        // chosen one.
        var bound = addresses.Select(BindingAddress.Parse)
            .Where(b => b is { IsUnixPipe: false, IsNamedPipe: false, Port: not 0 })
            .ToList();
        if (bound.Count == 0)
            return null;
        // A loopback address is advertised only if there is no other.
        var best = bound.Find(b => !Loopback.Contains(b.Host)) ?? bound[0];
        var host = best.Host is "*" or "+" or "0.0.0.0" or "[::]" ? GetHostAddress() : best.Host;
        return $"{best.Scheme}://{host}:{best.Port}";
    }

    /// <summary>
    /// Returns a concrete address of this host to replace a wildcard binding, which clients cannot connect to.
    /// </summary>
    private static string GetHostAddress() => HostInterface.FindAddress() switch
    {
        null => $"{IPAddress.Loopback}",
        { AddressFamily: AddressFamily.InterNetworkV6 } address => $"[{address}]",
        var address => $"{address}",
    };
}
