using System.ComponentModel;
using System.Diagnostics;

namespace AspireElection.AppHost;

/// <summary>The demo's addresses.</summary>
/// <remarks>
/// All have the host that the Aspire dashboard links to. The admin cookie belongs to one host name, so an admin would
/// lose the commands by following a link to another name of this machine.
/// </remarks>
internal sealed class Links(
    IDistributedApplicationBuilder builder, DotnetProjectResource worker, DotnetProjectResource page, string adminToken)
{
    private bool _isPrinted;

    public DotnetProjectResource WorkerResource => worker;

    public DotnetProjectResource PageResource => page;

    public string Worker => $"http://localhost:{PortOf(worker)}";

    public string Page => page == worker ? $"{PageOrigin}/page/" : $"{PageOrigin}/";

    /// <summary>The address without the login token, or null if the Aspire dashboard does not run.</summary>
    public string? AspireDashboard =>
        builder.HasAspireDashboard() ? builder.Configuration["ASPNETCORE_URLS"]?.Split(';')[0].TrimEnd('/') : null;

    private string PageName => page == worker ? "dashboard" : page.Name;

    /// <summary>Only the replica that runs a failover test shows it, so a peer's link bypasses the proxy.</summary>
    private string PageOrigin =>
        $"http://localhost:{page.Annotations.OfType<QuorumPorts>().SingleOrDefault()?.Ports[0] ?? PortOf(page)}";

    private string Login => builder.Configuration["AppHost:BrowserToken"] is { Length: > 0 } token
        ? $"{AspireDashboard}/login?t={token}"
        : $"{AspireDashboard}/";

    public string AdminName => $"{PageName}-admin";

    /// <summary>Prints all links, unless they are already on the console.</summary>
    public void Print()
    {
        if (Interlocked.Exchange(ref _isPrinted, true))
            return;

        List<string> lines =
        [
            $"{worker.Name}: {Worker}",
            $"{PageName}: {(page == worker ? Page : PageOrigin)}",
            $"{AdminName}: {PageOrigin}/admin?token={Uri.EscapeDataString(adminToken)}",
            .. builder.Resources.OfType<DotnetProjectResource>().Except([worker, page])
                .Where(project => PortOf(project) is not null)
                .Select(project => $"{project.Name}: http://localhost:{PortOf(project)}"),
        ];
        if (AspireDashboard is not null)
            lines.Add($"aspire: {Login}");

        Console.WriteLine(string.Join(Environment.NewLine, ["", .. lines, ""]));
    }

    /// <summary>Omits the admin link, because other users could read its token in the process list.</summary>
    public void OpenInBrowser()
    {
        Open(Page);
        if (AspireDashboard is not null)
            Open(Login);
    }

    private static int? PortOf(DotnetProjectResource project)
    {
        var http = project.Annotations.OfType<EndpointAnnotation>().FirstOrDefault(endpoint => endpoint.Name == "http");
        return http?.AllocatedEndpoint?.Port ?? http?.Port;
    }

    private static void Open(string url)
    {
        try
        {
            // The redirection keeps the launcher's output off the console.
            using var launcher = Process.Start(OperatingSystem.IsWindows()
                ? new ProcessStartInfo(url) { UseShellExecute = true }
                : new ProcessStartInfo(OperatingSystem.IsMacOS() ? "open" : "xdg-open", [url])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                });
        }
        catch (Win32Exception exception)
        {
            Console.WriteLine($"--open: could not open {url.Split('?')[0]}: {exception.Message}");
        }
    }
}
