namespace AspireElection.DemoPlumbing;

/// <summary>Chooses the addresses to listen on. Unlike in ASP.NET Core, the default is a free loopback port.</summary>
internal static class ListenUrls
{
    public static string OfLoopback(string port) => $"http://127.0.0.1:{port}";

    /// <param name="settings">The host's configuration.</param>
    /// <param name="port">The loopback port to use if ASP.NET Core's settings name no address.</param>
    public static string[] Read(IConfiguration settings, string port = "0")
    {
        if (settings.GetList("urls", ';') is [_, ..] urls)
            return urls;

        var ports = settings.GetList("http_ports", ';');
        return ports.Length > 0 ? [.. ports.Select(each => $"http://*:{each}")] : [OfLoopback(port)];
    }

    public static void Listen(this WebApplicationBuilder builder, params IEnumerable<string> urls) => builder.WebHost
        .UseUrls([.. urls.Select(Validate)])
        // Kestrel's own endpoint settings would take precedence, and could expose a host whose URLs are loopback.
        .PreferHostingUrls(true)
        // Kestrel would warn that the URLs override these ports.
        .UseSetting(WebHostDefaults.HttpPortsKey, "");

    /// <summary>Kestrel listens on every address if it does not understand a host or a port.</summary>
    private static string Validate(string url)
    {
        var plain = url.Replace("//*", "//0.0.0.0", StringComparison.Ordinal)
            .Replace("//+", "//0.0.0.0", StringComparison.Ordinal);
        if (!Uri.TryCreate(plain, UriKind.Absolute, out var uri) ||
            uri is not { Scheme: "http", PathAndQuery: "/", UserInfo: "", Fragment: "" } ||
            uri is { HostNameType: UriHostNameType.Dns, IsLoopback: false })
        {
            throw ExitCodes.InvalidSettings(
                $"The address to listen on is '{Flags.Redact(url)}'; allowed: http://IP-ADDRESS:PORT, with a port " +
                "from 0 to 65535");
        }

        // The name localhost has two addresses, for which the system cannot choose one port.
        return uri is { Host: "localhost", Port: 0 } ? OfLoopback("0") : url;
    }
}
