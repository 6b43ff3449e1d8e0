using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting;

namespace AspireElection.DemoPlumbing.Settings;

/// <summary>Determines the URLs that the web server listens on.</summary>
internal static class ListenUrls
{
    private const string DefaultUrl = "http://127.0.0.1:0";

    public static (string Urls, string Source) Read(SettingValues given, List<string> problems)
    {
        var urls = given[SharedSettings.Urls];
        var port = given[SharedSettings.Port];
        if (urls is { Precedence: 2 } && port is { Precedence: 2 })
            problems.Add($"{port.Source} is '{port.Shown}' together with {urls.Source}; specify only one of them");
        // Among environment variables, the ASP.NET Core ones take precedence over PORT. Aspire and container images set
        // them deliberately, whereas PORT may be inherited from the parent process.
        var selected =
            new[] { urls, given[SharedSettings.HttpPorts], port }.OfType<SettingValue>().MaxBy(v => v.Precedence);
        if (selected is null)
            return (DefaultUrl, SharedSettings.Urls.Flag!);
        if (selected != urls)
            return (selected == port ? FromPort(port, problems) : FromPorts(selected, problems), selected.Source);
        var listen = selected.Text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(Normalize)
            .ToList();
        if (listen.Count == 0 || listen.Contains(null))
            problems.Add(
                $"{selected.Source} is '{selected.Shown}'; allowed: http://ADDRESS:PORT, or a list separated by ';'");
        return (string.Join(';', listen), selected.Source);
    }

    /// <summary>
    /// Returns a one-line error message if the exception is a failure to bind, otherwise null. Kestrel throws
    /// <see cref="IOException"/> for a port that is in use, and passes other socket errors through.
    /// </summary>
    public static string? DescribeBindFailure(string source, string urls, Exception exception) =>
        exception is IOException or SocketException
            ? $"{source}: cannot listen on {urls}: {exception.GetBaseException().Message.ReplaceLineEndings(" ")}; " +
              "choose another port, or 0 for a free one"
            : null;

    /// <summary>Configures the web server to listen only on the specified URLs.</summary>
    public static void Listen(this IWebHostBuilder host, string urls) => host
        .UseUrls(urls)
        // Kestrel's own endpoint settings would take precedence, and could expose a host whose URLs are loopback.
        .PreferHostingUrls(true)
        // Clear ASPNETCORE_HTTP_PORTS, whose ports are either included in the URLs or overridden. Kestrel would log a
        // warning about them.
        .UseSetting(WebHostDefaults.HttpPortsKey, "");

    private static string FromPort(SettingValue port, List<string> problems)
    {
        var number = ParsePort(port.Text);
        if (number is null)
            problems.Add(
                $"{port.Source} is '{port.Shown}'; allowed: 0 to {IPEndPoint.MaxPort}, where 0 selects a free port");
        return $"http://127.0.0.1:{number}";
    }

    private static string FromPorts(SettingValue ports, List<string> problems)
    {
        var numbers = ports.Text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(ParsePort)
            .ToList();
        if (numbers.Count == 0 || numbers.Contains(null))
            problems.Add(
                $"{ports.Source} is '{ports.Shown}'; allowed: 0 to {IPEndPoint.MaxPort}, or a list separated by ';'");
        return string.Join(';', numbers.Select(n => $"http://*:{n}"));
    }

    private static int? ParsePort(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) &&
            number <= IPEndPoint.MaxPort
            ? number
            : null;

    /// <summary>
    /// Normalizes a URL for Kestrel, or returns null if it is invalid. Host names are rejected because Kestrel would
    /// bind to all addresses for them.
    /// </summary>
    private static string? Normalize(string url)
    {
        // Kestrel's wildcards are not valid host names, so Uri cannot parse them.
        var isWildcard =
            url.Contains("://*", StringComparison.Ordinal) || url.Contains("://+", StringComparison.Ordinal);
        var plain = url.Replace("://*", "://0.0.0.0", StringComparison.Ordinal)
            .Replace("://+", "://0.0.0.0", StringComparison.Ordinal);
        if (!Uri.TryCreate(plain, UriKind.Absolute, out var uri) || uri.Scheme != Uri.UriSchemeHttp ||
            uri.PathAndQuery != "/" ||
            uri.UserInfo.Length > 0 || uri.Fragment.Length > 0)
        {
            return null;
        }

        var isLocalhost = uri.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        if (!isLocalhost && uri.HostNameType is not (UriHostNameType.IPv4 or UriHostNameType.IPv6))
            return null;
        // "localhost" binds two addresses, and the operating system cannot choose one dynamic port for both.
        return isWildcard ? url : isLocalhost && uri.Port == 0 ? DefaultUrl : uri.GetLeftPart(UriPartial.Authority);
    }
}
