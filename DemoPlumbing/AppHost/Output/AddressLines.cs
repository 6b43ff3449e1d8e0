using AspireElection.Resources;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>
/// Prints the address of each project and the login links when the resources are running. With <c>--open</c>, it also
/// opens the Aspire dashboard and the election page in a browser.
/// </summary>
internal sealed class AddressLines(
    ResourceNotificationService notifications,
    IConfiguration configuration,
    IResource page,
    ElectionLines election,
    AdminAccess admin,
    bool openBrowser) : EarlyService
{
    private const string AspireDashboardResource = "aspire-dashboard";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var printed = new HashSet<string>();
        string? printedToken = null;
        var opened = new Dictionary<string, Task>();
        await foreach (var change in notifications.WatchAsync(stoppingToken))
        {
            election.Print(change, printed);
            if (change.Snapshot.State?.Text != KnownResourceStates.Running ||
                AddressOf(change.Resource) is not { } address)
                continue;
            var name = change.Resource.Name;
            if (printed.Add(name))
                Console.WriteLine($"{(name == AspireDashboardResource ? "aspire" : name)}: {address}");

            if (name == page.Name && admin.PageToken != printedToken)
            {
                printedToken = admin.PageToken;
                Console.WriteLine($"{name}-admin: {address}/admin?token={Uri.EscapeDataString(printedToken)}");
            }

            // Open the read-only election page, not the admin link: anyone who can list this machine's processes could
            // read the token from the browser's command line.
            if (openBrowser && (name == AspireDashboardResource || name == page.Name) &&
                change.Snapshot.HealthStatus == HealthStatus.Healthy && !opened.ContainsKey(name))
                opened[name] = Browser.OpenAsync(new Uri(address), stoppingToken);
        }
    }

    private string? AddressOf(IResource resource) => resource switch
    {
        { Name: AspireDashboardResource } => LoginLink(),
        DotnetProjectResource project when project.GetEndpoint("http") is { Exists: true } http =>
            AspireLinks.AddressAt(http.Port),
        _ => null,
    };

    private string LoginLink()
    {
        var address = configuration["ASPNETCORE_URLS"]?.TrimEnd('/');
        return configuration["AppHost:BrowserToken"] is { Length: > 0 } token
            ? $"{address}/login?t={token}"
            : $"{address}/";
    }
}

internal static class AddressLinesExtensions
{
    public static void PrintAddresses(
        this IDistributedApplicationBuilder builder, DeclaredTopology declared, AdminAccess admin, bool openBrowser)
    {
        var page = declared.Page.Resource;
        var election = new ElectionLines(declared.Worker.Resource, page);
        builder.Services.AddHostedService(services =>
            ActivatorUtilities.CreateInstance<AddressLines>(services, page, election, admin, openBrowser));
    }
}
