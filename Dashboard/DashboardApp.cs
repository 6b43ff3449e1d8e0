using AspireElection.AspNetCore;
using AspireElection.Dashboard.Live;
using AspireElection.ServiceDefaults;
using AspireElection.ServiceDefaults.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace AspireElection.Dashboard;

/// <summary>The web application: the page of the library, over settings that were read and a store that is opened later.</summary>
internal static class DashboardApp
{
    public static WebApplication Create(DashboardSettings settings, Func<IElectionStore> openStore)
    {
        var builder = WebApplication.CreateBuilder(StartArguments.SettingsStay);
        builder.WebHost.Listen(settings.Urls);
        builder.Services.Configure<SocketTransportOptions>(LiveUpdates.KeepLittleForSlowReaders);
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        // A failed start is told in one line by whoever starts.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical);
        builder.AddServiceDefaults();
        builder.Services.AddSingleton(_ => openStore());
        var page = settings.ToPage();
        builder.Services.AddSingleton(services => new ElectionPage(page, _ => services.GetRequiredService<IElectionStore>(), services));

        var app = builder.Build();
        app.Use((http, next) => IsOwn(http.Request.Host.Host, settings.Hosts) ? next(http) : RefuseAsync(http.Response));
        app.MapDefaultEndpoints();
        app.MapPage("/", app.Services.GetRequiredService<ElectionPage>());
        return app;
    }

    /// <summary>
    /// A page of somebody else may let its own name point here and then read this one (DNS rebinding). It has no other way than
    /// a name: who asks for an address means this page.
    /// </summary>
    private static bool IsOwn(string host, HostList hosts) => HostList.AddressOf(host) is not null || HostList.IsLoopback(host) || hosts.Has(host);

    private static Task RefuseAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status400BadRequest;
        return response.WriteAsync($"This page is not known by that name; allow it with {PageSettings.PageHosts}.\n");
    }
}
