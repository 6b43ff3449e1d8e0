using AspireElection.Hosting;
using AspireElection.ServiceDefaults;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>
/// An application in the test process that embeds the election page. It is an observer, unless its configuration says
/// otherwise. <c>DASHBOARD_ADMIN_TOKEN</c> gives the page a policy, which <c>/admin?token=</c> satisfies.
/// </summary>
internal sealed class DashboardInProcess : IAsyncDisposable
{
    private const string Cookie = "admin";
    private const int SendBufferSize = 64 * 1024;

    private readonly WebApplication _app;
    private int _subscriberCount;

    private DashboardInProcess(string folder, IElectionStore? store, string[] variables)
    {
        var builder = WebApplication.CreateBuilder(
        [
            "hostBuilder:reloadConfigOnChange=false",
            "AspireElection:NodeId=page",
            "AspireElection:Observer=true",
            "AspireElection:WarmUp=false",
            .. variables,
        ]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.AddServiceDefaults();
        builder.Services.Configure<SocketTransportOptions>(LimitSendBuffer);
        foreach (var name in (builder.Configuration["LOCK_NAME"] ?? "leader-election-demo").Split(','))
        {
            var election = builder.AddElection(name).AddFailoverTests(builder.Configuration["ELECTION_ADMIN_TOKEN"]);
            if (store is null)
                election.UseFile(folder);
            else
                election.UseStore(store);
        }

        var token = builder.Configuration["DASHBOARD_ADMIN_TOKEN"];
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(
            context => context.Resource is HttpContext http && http.Request.Cookies[Cookie] == token));
        _app = builder.Build();
        _app.Use(CountSubscribersAsync);
        _app.MapGet("/admin", (HttpResponse response, string token) => response.Cookies.Append(Cookie, token));
        _app.MapFailoverTests();
        _app.MapDefaultEndpoints().MapElectionDashboard("/", token is null ? null : "admins").AllowAnonymous();
    }

    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(20) };

    public IServiceProvider Services => _app.Services;

    /// <summary>The number of requests for live updates that the server is responding to.</summary>
    public int SubscriberCount => Volatile.Read(ref _subscriberCount);

    /// <summary>Starts the page with the given settings (<c>NAME=value</c>), on a store or else on a folder.</summary>
    public static async Task<DashboardInProcess> StartAsync(
        string folder, IElectionStore? store = null, params string[] variables)
    {
        var dashboard = new DashboardInProcess(folder, store, variables);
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

    /// <summary>By default, the operating system buffers megabytes for a client that does not read.</summary>
    private static void LimitSendBuffer(SocketTransportOptions options) => options.CreateBoundListenSocket = endpoint =>
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SendBufferSize = SendBufferSize;
        return socket;
    };

    private async Task CountSubscribersAsync(HttpContext http, RequestDelegate next)
    {
        var count = http.Request.Path == "/live" ? 1 : 0;
        Interlocked.Add(ref _subscriberCount, count);
        try
        {
            await next(http);
        }
        finally
        {
            Interlocked.Add(ref _subscriberCount, -count);
        }
    }
}
