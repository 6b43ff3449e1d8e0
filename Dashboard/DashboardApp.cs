using AspireElection.AspNetCore;
using AspireElection.Dashboard.Live;
using AspireElection.DemoPlumbing;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.ServiceDefaults;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace AspireElection.Dashboard;

/// <summary>Builds the web application that hosts the election page. The store is opened on first use.</summary>
internal static class DashboardApp
{
    public static WebApplication Create(DashboardSettings settings, Func<IElectionStore> openStore)
    {
        var builder = WebApplication.CreateBuilder(StartArguments.DisableConfigReload);
        builder.WebHost.Listen(settings.Urls);
        builder.Services.Configure<SocketTransportOptions>(LiveUpdates.LimitSendBuffer);
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        // Program.cs reports a failed start in one line, so the host's own error log would be a duplicate.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical);
        builder.AddServiceDefaults();
        builder.Services.AddSingleton(_ => openStore());
        var page = settings.ToPageSettings();
        builder.Services.AddSingleton(services =>
            new ElectionPage(page, _ => services.GetRequiredService<IElectionStore>(), services));

        var app = builder.Build();
        app.Use((http, next) =>
            IsAllowedHost(http.Request.Host.Host, settings.Hosts) ? next(http) : RejectAsync(http.Response));
        app.MapDefaultEndpoints();
        app.MapPage("/", app.Services.GetRequiredService<ElectionPage>());
        return app;
    }

    /// <summary>
    /// Guards against DNS rebinding, in which another site points its own host name at this server to read the page.
    /// The attack needs a host name, so requests for an IP address are always allowed.
    /// </summary>
    private static bool IsAllowedHost(string host, HostList hosts) =>
        HostList.ParseAddress(host) is not null || HostList.IsLoopback(host) || hosts.Contains(host);

    private static Task RejectAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status400BadRequest;
        return response.WriteAsync(
            $"The election page does not accept this host name. Add it to {PageSettings.PageHosts}.\n");
    }
}
