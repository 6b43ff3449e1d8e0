using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.FailoverTests;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Live;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Timing;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;

namespace AspireElection.Dashboard;

/// <summary>
/// The election page and its services. It has a private service provider, so the hosting application does not need to
/// register anything.
/// </summary>
internal sealed class ElectionPage : IAsyncDisposable
{
    private readonly ServiceProvider _services;

    /// <param name="settings">The settings of the election page.</param>
    /// <param name="host">The services of the hosting application.</param>
    public ElectionPage(PageSettings settings, IServiceProvider host)
    {
        var lifetime = host.GetRequiredService<IHostApplicationLifetime>();
        _services = new ServiceCollection()
            .AddSingleton(settings)
            .AddSingleton<Func<string, IElectionStore>>(settings.StoreOf)
            .AddSingleton(lifetime)
            .AddSingleton(host.GetRequiredService<ILoggerFactory>())
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton<TimeProvider>(BootClock.Instance)
            .AddSingleton<ElectionMonitors>()
            .AddSingleton(_ => new NodeClient(NodeClient.DefaultCommandTimeout))
            .AddSingleton<LeaderProbes>()
            .AddSingleton<LiveBoards>()
            .AddSingleton<JobRunsReader>()
            .AddSingleton<FormNonces>()
            .AddSingleton<CommandList>()
            .AddSingleton<FailoverTestWatcher>()
            .AddSingleton<FailoverTestRunner>()
            .AddSingleton<Scorecards>()
            .BuildServiceProvider();
        lifetime.ApplicationStarted.Register(() =>
            Task.WhenAll(BackgroundServices().Select(l => l.StartAsync(CancellationToken.None))));
        // The server responds for as long as a stopping leader finishes its work, so the page must stay current.
        lifetime.ApplicationStopped.Register(() => _ = StopAsync());
    }

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Renders a Razor component as a complete HTML response.</summary>
    public async Task<IResult> RenderAsync<T>(int status, params (string Name, object? Value)[] parameters)
        where T : IComponent
    {
        await using var renderer = new HtmlRenderer(_services, Get<ILoggerFactory>());
        var html = await renderer.Dispatcher.InvokeAsync(
            async () =>
                (await renderer.RenderComponentAsync<T>(
                    ParameterView.FromDictionary(parameters.ToDictionary(p => p.Name, p => p.Value))))
                    .ToHtmlString());
        return Results.Text(html, "text/html; charset=utf-8", statusCode: status);
    }

    /// <summary>Renders the page that says why a request has changed nothing.</summary>
    public Task<IResult> RejectAsync(int status, string message, string returnUrl = "./") => RenderAsync<ErrorPage>(
        status, (nameof(ErrorPage.Message), message), (nameof(ErrorPage.ReturnUrl), returnUrl));

    /// <summary>
    /// Whether the user satisfies the commands' policy. The response may then have details that readers must not see,
    /// so no cache may store it.
    /// </summary>
    public async Task<bool> IsAdminAsync(HttpContext http)
    {
        if (Get<PageSettings>().Policy is not { } policy || !await PageAuthorization.SatisfiesAsync(http, policy))
            return false;

        http.Response.Headers.CacheControl = "no-store";
        return true;
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private async Task StopAsync()
    {
        await Task.WhenAll(BackgroundServices().Select(service => service.StopAsync(CancellationToken.None)));
        await DisposeAsync();
    }

    private IEnumerable<BackgroundService> BackgroundServices() =>
        [Get<ElectionMonitors>(), Get<LeaderProbes>(), .. Get<LiveBoards>().All];
}
