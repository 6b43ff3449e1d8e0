using System.Net;
using AspireElection.Dashboard;
using AspireElection.Dashboard.Nodes;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Page;

/// <summary>Tests a page that other machines can reach.</summary>
[Suite(TestSuite.Smoke)]
public sealed class PublicPageTests : PageTestBase
{
    private const string AllInterfaces = "ASPNETCORE_HTTP_PORTS=0";
    private const string Token = "0123456789abcdef";

    [Fact]
    public async Task Public_page_refuses_every_route_except_its_probes_without_the_admin_link()
    {
        await LeaderAsync();
        var dashboard = await StartAsync();
        using var stranger = new HttpClient { BaseAddress = dashboard.Http.BaseAddress };
        var routes = dashboard.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .Select(endpoint => endpoint.RoutePattern.RawText!);

        foreach (var route in routes.Prepend("/admin?token=fedcba9876543210"))
        {
            using var response = await stranger.GetAsync(route, HttpCompletionOption.ResponseHeadersRead);
            var expected = route is "/health" or "/alive" ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
            Assert.Equal((route, expected), (route, response.StatusCode));
        }
    }

    [Fact]
    public async Task Public_page_admits_a_reader_of_another_replica_only_if_both_have_the_same_token()
    {
        var first = await StartAsync();
        var second = await StartAsync();
        var other = await DashboardAsync(null, AllInterfaces, "DASHBOARD_ADMIN_TOKEN=fedcba9876543210");

        Assert.Equal(HttpStatusCode.OK, await ReadAsync(second));
        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync(other));

        async Task<HttpStatusCode> ReadAsync(DashboardInProcess replica) =>
            (await first.Http.GetAsync($"http://127.0.0.1:{replica.Http.BaseAddress!.Port}/")).StatusCode;
    }

    [Fact]
    public async Task Public_page_has_no_failover_tests_and_queries_no_workers()
    {
        await LeaderAsync();
        var dashboard = await StartAsync($"ELECTION_ADMIN_TOKEN={Token}");
        var page = await dashboard.PageAsync(
            "n1 has led",
            "so it is read-only",
            "It queries no workers for version and store latency",
            "Not queried: DASHBOARD_WORKER_HOSTS does not allow this host");
        Assert.DoesNotContain("run-a-drill", page, StringComparison.Ordinal);
        using var form = new FormUrlEncodedContent([]);
        Assert.Equal(HttpStatusCode.NotFound, (await dashboard.Http.PostAsync("/drills", form)).StatusCode);
    }

    [Fact]
    public async Task Public_page_queries_only_the_allowed_worker_hosts()
    {
        var worker = await LeaderAsync();
        await JoinAsync("other", $"http://localhost:{worker.Http.BaseAddress!.Port}");
        var dashboard = await StartAsync("DASHBOARD_WORKER_HOSTS=127.0.0.0/8");
        var version = (await worker.ElectionAsync()).GetProperty("version").GetString();
        await dashboard.PageAsync(
            "It queries the workers at 127.0.0.0/8 for",
            $"data-fact=\"version\">{version}</span>",
            "Not queried: DASHBOARD_WORKER_HOSTS does not allow this host");
    }

    [Theory]
    [InlineData("localhost:81", true)]
    [InlineData("10.0.0.7:8080", true)]
    [InlineData("[fd00::7]", true)]
    [InlineData("elections.example.org", true)]
    [InlineData("page.Inner.example", true)]
    [InlineData("inner.example", false)]
    [InlineData("elsewhere.example.org", false)]
    [InlineData("10.0.0.7.example.org", false)]
    [InlineData("", false)]
    public async Task Public_page_accepts_IP_addresses_and_the_configured_host_names(string host, bool accepted)
    {
        var dashboard = await StartAsync("DASHBOARD_HOSTS=elections.example.org,*.inner.example");
        Assert.Equal(
            accepted ? HttpStatusCode.OK : HttpStatusCode.BadRequest,
            await dashboard.Http.StatusAsync("/health", host));
    }

    [Theory]
    [InlineData("http://10.1.2.3:8080", true)]
    [InlineData("http://[::ffff:10.1.2.3]:8080", true)]
    [InlineData("http://[fd00::7]:8080", true)]
    [InlineData("http://worker-1:8080", true)]
    [InlineData("http://a.workers.example", true)]
    [InlineData("http://11.1.2.3:8080", false)]
    [InlineData("http://worker-2:8080", false)]
    [InlineData("http://workers.example", false)]
    [InlineData("http://127.0.0.1:8080", false)]
    [InlineData("http://10.1.2.3:8080/elsewhere", false)]
    [InlineData("http://worker-1@127.0.0.1:8080", false)]
    public void Allowed_worker_hosts_match_names_addresses_and_ranges(string address, bool allowed)
    {
        var settings = DashboardSettings.Read(
            ["--worker-hosts", "10.0.0.0/8,fd00::7,worker-1,*.workers.example", "--urls", "http://*:8080"],
            _ => null,
            [])!;
        Assert.Equal(allowed, NodeClient.QueryUrl(address, settings.ToPageSettings()) is not null);
    }

    private async Task<DashboardInProcess> StartAsync(params string[] variables)
    {
        var dashboard = await DashboardAsync(null, [AllInterfaces, $"DASHBOARD_ADMIN_TOKEN={Token}", .. variables]);
        // The page listens on all interfaces, and the test connects through loopback.
        dashboard.Http.BaseAddress = new Uri($"http://127.0.0.1:{dashboard.Http.BaseAddress!.Port}");
        (await dashboard.Http.GetAsync($"/admin?token={Token}")).EnsureSuccessStatusCode();
        return dashboard;
    }
}
