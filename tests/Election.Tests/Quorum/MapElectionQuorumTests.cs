using System.Net;
using AspireElection.Hosting;
using AspireElection.Stores.Quorum;
using AspireElection.Tests.Diagnostics;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Quorum;

/// <summary>Tests web applications that use the quorum store with nothing but its package.</summary>
[Suite(TestSuite.Slow)]
public sealed class MapElectionQuorumTests : IAsyncDisposable
{
    private const string NoEndpointWarning = "This host has no /quorum endpoint";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly LockFolder _folder = new();
    private readonly CapturingLogger _log = new(LogLevel.Warning);
    private readonly List<WebApplication> _apps = [];
    private readonly Dictionary<string, Uri> _peers = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var app in _apps)
            await app.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>
    /// The lease duration and the shutdown timeout exceed the test's timeout, so it fails if the successor waits for
    /// the lease or the server waits for its connections.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_that_stops_hands_over_immediately_and_does_not_wait_for_its_peers(bool concurrently)
    {
        await StartAsync(
            3,
            builder => builder.Services.Configure<HostOptions>(host => host.ServicesStopConcurrently = concurrently),
            app => app.MapElectionQuorum());
        var (leader, before) = await UntilLeaderAsync(_apps);

        await leader.StopAsync().WaitAsync(Timeout);

        var (_, after) = await UntilLeaderAsync(_apps.Where(app => app != leader));
        Assert.True(after.Token > before.Token);
        Assert.DoesNotContain(_log.Lines, line => line.Contains("MapElectionQuorum", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Peers_pass_https_redirection_and_a_fallback_policy_but_other_requests_do_not(bool routesLater)
    {
        await StartAsync(
            2,
            builder =>
            {
                builder.Services.AddHttpsRedirection(options => options.HttpsPort = 1);
                builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
                builder.Services.AddAuthentication().AddBearerToken();
                builder.Services.AddAuthorizationBuilder()
                    .SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build());
            },
            app =>
            {
                app.UseHttpsRedirection();
                if (routesLater)
                    app.UseRouting();
                app.UseAuthorization();
                app.MapGet("/orders", () => "private");
                app.MapElectionQuorum();
            });

        await UntilLeaderAsync(_apps);
        Assert.Equal(HttpStatusCode.TemporaryRedirect, await GetStatusAsync("/orders"));
    }

    [Fact]
    public async Task A_request_that_is_not_a_WebSocket_gets_status_426()
    {
        await StartAsync(1, _ => { }, app => app.MapElectionQuorum());
        Assert.Equal(HttpStatusCode.UpgradeRequired, await GetStatusAsync("/quorum"));
    }

    [Fact]
    public async Task A_missing_endpoint_is_logged_at_startup_and_by_the_peer_that_cannot_connect()
    {
        await StartAsync(2, _ => { }, _ => { });

        Assert.Equal(2, _log.Lines.Count(line => line.StartsWith(NoEndpointWarning, StringComparison.Ordinal)));
        await UntilLoggedAsync("it responded to /quorum with HTTP 404; call app.MapElectionQuorum()");
    }

    [Fact]
    public async Task A_peer_address_that_is_not_an_allowed_host_is_logged_with_the_setting()
    {
        await StartAsync(
            2, builder => builder.Configuration["AllowedHosts"] = "shop.example", app => app.MapElectionQuorum());
        await UntilLoggedAsync("HTTP 400; add the host name of the peer's address to AllowedHosts");
    }

    [Fact]
    public async Task An_endpoint_that_the_application_maps_itself_works_without_a_warning()
    {
        await StartAsync(2, _ => { }, app =>
            PeersInProcess.MapQuorum(app, app.Services.GetRequiredService<QuorumStore>()));

        await UntilLeaderAsync(_apps);
        Assert.DoesNotContain(_log.Lines, line => line.Contains("MapElectionQuorum", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Mapping_the_endpoint_without_the_quorum_store_throws()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();
        Assert.Contains("UseQuorum", Assert.Throws<InvalidOperationException>(app.MapElectionQuorum).Message);
    }

    private async Task StartAsync(int count, Action<WebApplicationBuilder> addServices, Action<WebApplication> map)
    {
        foreach (var number in Enumerable.Range(1, count))
            _peers[$"p{number}"] = new Uri($"http://127.0.0.1:{FreePorts.Next()}");
        foreach (var (id, address) in _peers)
        {
            var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
            builder.WebHost.UseUrls(address.GetLeftPart(UriPartial.Authority));
            builder.Logging.ClearProviders().AddProvider(_log).SetMinimumLevel(LogLevel.Warning);
            builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMinutes(1));
            builder.AddElection("jobs", options => options.LeaseDuration = TimeSpan.FromMinutes(1)).UseQuorum(options =>
            {
                options.NodeId = id;
                options.Peers = _peers;
                options.DataDirectory = _folder.Path;
                options.ClusterKey = "a key for tests alone";
            });
            addServices(builder);
            _apps.Add(builder.Build());
            map(_apps[^1]);
        }

        await Task.WhenAll(_apps.Select(app => app.StartAsync())).WaitAsync(Timeout);
    }

    private static async Task<(WebApplication App, Leadership Leadership)> UntilLeaderAsync(
        IEnumerable<WebApplication> apps)
    {
        var campaigns = apps.Select(async app => (app, await app.GetElection("jobs").UntilLeadingAsync()));
        return await await Task.WhenAny(campaigns).WaitAsync(Timeout);
    }

    private Task UntilLoggedAsync(string text) => Wait.UntilAsync(
        () => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)),
        $"'{text}' is logged",
        () => string.Join('\n', _log.Lines));

    private async Task<HttpStatusCode> GetStatusAsync(string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
        using var response = await http.GetAsync(new Uri(_peers["p1"], path));
        return response.StatusCode;
    }
}
