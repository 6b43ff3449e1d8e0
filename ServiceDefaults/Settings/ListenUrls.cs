using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting;

namespace AspireElection.ServiceDefaults.Settings;

/// <summary>Determines the URLs that the web server listens on.</summary>
internal static class ListenUrls
{
    private const string Default = "http://127.0.0.1:0";

    public static (string Urls, string Source) Read(GivenValues given, List<string> problems)
    {
        var urls = given[SharedSettings.Urls];
        var port = given[SharedSettings.Port];
        if (urls is { Rank: 2 } && port is { Rank: 2 })
            problems.Add($"{port.Source} is '{port.Text}' together with {urls.Source}; specify only one of them");
        // Among variables, the ASP.NET Core ones take precedence. Aspire and container images set them deliberately,
        // whereas PORT may be inherited from the parent process.
        var told = new[] { urls, given[SharedSettings.HttpPorts], port }.OfType<GivenValue>().MaxBy(v => v.Rank);
        if (told is null)
            return (Default, SharedSettings.Urls.Flag!);
        if (told != urls)
            return (told == port ? FromPort(port, problems) : FromPorts(told, problems), told.Source);
        var listen = told.Text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(Fit).ToList();
        if (listen.Count == 0 || listen.Contains(null))
            problems.Add($"{told.Source} is '{told.Text}'; allowed: http://ADDRESS:PORT, or a list separated by ';'");
        return (string.Join(';', listen), told.Source);
    }

    /// <summary>
    /// Returns a one-line error message if the exception is a failure to bind, otherwise null. Kestrel throws
    /// <see cref="IOException"/> for a port that is in use, and passes other socket errors through.
    /// </summary>
    public static string? Refused(string source, string urls, Exception exception) => exception is IOException or SocketException
        ? $"{source}: cannot listen on {urls}: {exception.GetBaseException().Message.ReplaceLineEndings(" ")}; choose another port, or 0 for a free one"
        : null;

    /// <summary>Configures the web server to listen only on the specified URLs.</summary>
    public static void Listen(this IWebHostBuilder host, string urls) => host
        .UseUrls(urls)
        // These ports are either included in the URLs or overridden. Kestrel would log a warning about them.
        .UseSetting(WebHostDefaults.HttpPortsKey, "");

    private static string FromPort(GivenValue port, List<string> problems)
    {
        var number = Number(port.Text);
        if (number is null)
            problems.Add($"{port.Source} is '{port.Text}'; allowed: 0 to {IPEndPoint.MaxPort}, where 0 selects a free port");
        return $"http://127.0.0.1:{number}";
    }

    private static string FromPorts(GivenValue ports, List<string> problems)
    {
        var numbers = ports.Text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(Number).ToList();
        if (numbers.Count == 0 || numbers.Contains(null))
            problems.Add($"{ports.Source} is '{ports.Text}'; allowed: 0 to {IPEndPoint.MaxPort}, or a list separated by ';'");
        return string.Join(';', numbers.Select(n => $"http://*:{n}"));
    }

    private static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= IPEndPoint.MaxPort ? number : null;

    /// <summary>
    /// Normalizes a URL for Kestrel, or returns null if it is invalid. Host names are rejected because Kestrel would
    /// bind to all addresses for them.
    /// </summary>
    private static string? Fit(string url)
    {
        // Kestrel's wildcards are not valid host names, so Uri cannot parse them.
        var wild = url.Contains("://*", StringComparison.Ordinal) || url.Contains("://+", StringComparison.Ordinal);
        var plain = url.Replace("://*", "://0.0.0.0", StringComparison.Ordinal).Replace("://+", "://0.0.0.0", StringComparison.Ordinal);
        if (!Uri.TryCreate(plain, UriKind.Absolute, out var uri) || uri.Scheme != Uri.UriSchemeHttp || uri.PathAndQuery != "/" ||
            uri.UserInfo.Length > 0 || uri.Fragment.Length > 0)
        {
            return null;
        }

        var local = uri.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        if (!local && uri.HostNameType is not (UriHostNameType.IPv4 or UriHostNameType.IPv6))
            return null;
        // "localhost" binds two addresses, and the operating system cannot choose one dynamic port for both.
        return wild ? url : local && uri.Port == 0 ? Default : uri.GetLeftPart(UriPartial.Authority);
    }
}
