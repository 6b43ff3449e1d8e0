using AspireElection.Dashboard;
using AspireElection.Dashboard.Live;
using AspireElection.DemoPlumbing;
using AspireElection.DemoPlumbing.Page;
using AspireElection.Hosting;
using AspireElection.ServiceDefaults;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Page;

/// <summary>
/// Hosts the standalone election page in the test process, on a free port, with the store that the test supplies.
/// </summary>
internal sealed class DashboardInProcess : IAsyncDisposable
{
    private readonly WebApplication _app;

    private DashboardInProcess(
        DashboardSettings settings, IElectionStore? store, Dictionary<string, string?> environment)
    {
        var builder = WebApplication.CreateBuilder(StartArguments.DisableConfigReload);
        builder.Configuration.AddInMemoryCollection(environment);
        builder.AddServiceDefaults();
        Demo.Apply(settings, builder);
        if (store is not null)
            builder.Services.AddSingleton(_ => store);

        _app = builder.Build();
        Demo.UseHostSettings(_app);
        _app.MapDefaultEndpoints().MapElectionDashboard("/");
    }

    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(20) };

    public IServiceProvider Services => _app.Services;

    /// <summary>The number of live update subscribers.</summary>
    public int SubscriberCount => _app.Services.GetRequiredService<ElectionPage>().Get<LiveBoards>().SubscriberCount;

    /// <summary>Starts the page with the given environment variables (<c>NAME=value</c>).</summary>
    public static async Task<DashboardInProcess> StartAsync(
        string folder, TimeSpan commandTimeout, IElectionStore? store = null, params string[] variables)
    {
        var problems = new List<string>();
        var environment = variables.ToDictionary(v => v.Split('=', 2)[0], string? (v) => v.Split('=', 2)[1]);
        environment.TryAdd("DASHBOARD_USED_LINKS", "none");
        var settings = DashboardSettings.Read(["--lock-dir", folder], environment.GetValueOrDefault, problems);
        Assert.Empty(problems);
        var dashboard = new DashboardInProcess(settings! with { CommandTimeout = commandTimeout }, store, environment);
        await dashboard._app.StartAsync();
        dashboard.Http.BaseAddress = new Uri(dashboard._app.Urls.Single());
        return dashboard;
    }

    /// <summary>Waits until the page contains all the given strings, and returns its HTML.</summary>
    public async Task<string> PageAsync(params string[] expected)
    {
        var page = "";
        await Wait.UntilAsync(
            async () => expected.All((page = await Http.GetStringAsync("/")).Contains),
            $"the page shows {string.Join(", ", expected)}",
            () => $"missing: {string.Join(", ", expected.Where(s => !page.Contains(s, StringComparison.Ordinal)))}",
            within: TimeSpan.FromSeconds(90));
        return page;
    }

    /// <summary>Signals the shutdown. The server keeps responding, as it does while a leader drains.</summary>
    public void BeginShutdown() => _app.Lifetime.StopApplication();

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
