using AspireElection.AspNetCore;
using AspireElection.Dashboard;
using AspireElection.Dashboard.Live;
using AspireElection.DemoPlumbing.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace AspireElection.DemoPlumbing.Page;

/// <summary>Adds the demo's flags, stores and failover tests to <c>Dashboard/Program.cs</c>.</summary>
internal static class Demo
{
    private const int BindFailedExitCode = 1;
    private const int InvalidSettingsExitCode = 2;

    /// <summary>
    /// Reads the settings, and replaces the arguments with those for the host. Ends the process if a setting is
    /// invalid, and after <c>--help</c>.
    /// </summary>
    public static DashboardSettings ReadFlags(ref string[] arguments)
    {
        List<string> problems = [];
        var settings = DashboardSettings.Read(arguments, Environment.GetEnvironmentVariable, problems);
        problems.ForEach(Console.Error.WriteLine);
        if (problems.Count > 0)
            Environment.Exit(InvalidSettingsExitCode);

        if (settings is null)
        {
            Console.Write(DashboardSettings.CommandLine.Help);
            Environment.Exit(0);
        }

        StartupErrors.ExitOn(exception =>
            ListenUrls.DescribeBindFailure(settings.UrlsSource, settings.Urls, exception) is { } line
                ? new(BindFailedExitCode, line)
                : null);
        arguments = [.. StartArguments.DisableConfigReload, .. StartArguments.ForElection(settings.GivenElection)];
        return settings;
    }

    /// <summary>
    /// Replaces the observer with a page that only reads the store. It needs no permission to write, is no member of
    /// the elections, and can watch a quorum without being a peer.
    /// </summary>
    public static void Apply(DashboardSettings settings, WebApplicationBuilder builder)
    {
        var declared = builder.Services.Where(service => service.ServiceType == typeof(Candidate))
            .Select(service => service.ServiceKey).OfType<string>().ToList();
        if (declared.Count > 0)
            settings = settings with { Elections = [.. declared.Union(settings.Elections.Skip(1))] };

        builder.Services.RemoveWhere(IsPartOfObserver);
        builder.WebHost.Listen(settings.Urls);
        builder.Services.Configure<SocketTransportOptions>(LiveUpdates.LimitSendBuffer);
        // At Information, ASP.NET Core logs each request's URL, which would expose the token of the admin link.
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        // A failed start is reported in one line, so the host's own error log would be a duplicate.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical);
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton(_ => settings.Open());
        var link = new AdminLink(settings);
        builder.Services.AddSingleton(link);
        var page = (settings with { Admin = link.Tokens }).ToPageSettings();
        builder.Services.AddSingleton(services =>
            new ElectionPage(page, _ => services.GetRequiredService<IElectionStore>(), services));
    }

    public static void UseHostSettings(WebApplication app)
    {
        var settings = app.Services.GetRequiredService<DashboardSettings>();
        app.Use((http, next) =>
            IsAllowedHost(http.Request.Host.Host, settings.Hosts) ? next(http) : RejectAsync(http.Response));
        app.Lifetime.ApplicationStarted.Register(() => PrintAddresses(app, settings));
    }

    private static void PrintAddresses(WebApplication app, DashboardSettings settings)
    {
        Console.WriteLine(
            $"Election page for {string.Join(", ", settings.Elections)} ({settings.Store.Description}): " +
            $"{string.Join(" ", app.Urls)}");
        if (app.Services.GetRequiredService<AdminLink>().NewToken is { } token)
            Console.WriteLine($"dashboard-admin: {ToBrowserAddress(app.Urls.First())}/admin?token={token}");
    }

    private static string ToBrowserAddress(string url) => url
        .Replace("//[::]", "//localhost", StringComparison.Ordinal)
        .Replace("//0.0.0.0", "//localhost", StringComparison.Ordinal);

    private static bool IsPartOfObserver(Type type) =>
        type.Assembly == typeof(Candidate).Assembly || type.Assembly == typeof(ElectionPage).Assembly ||
        type.GenericTypeArguments.Contains(typeof(ElectionOptions));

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
