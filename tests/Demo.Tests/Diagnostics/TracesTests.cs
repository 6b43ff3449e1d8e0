using System.Diagnostics;
using System.Net;
using AspireElection.Partitions;
using AspireElection.ServiceDefaults;
using AspireElection.Tests.Page;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests which requests are exported, and what their spans contain.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class TracesTests : PageTestBase
{
    /// <summary>The AppHost sets this variable in Development.</summary>
    private const string DisableRedaction = "OTEL_DOTNET_EXPERIMENTAL_ASPNETCORE_DISABLE_URL_QUERY_REDACTION=true";

    private const string AdminToken = "0123456789abcdef0123456789abcdef";

    [Fact]
    public async Task Probes_and_status_requests_are_not_traced_and_other_requests_are()
    {
        var worker = await LeaderAsync();
        var exported = ExportedRequests.Of(worker.Services);
        string[] untraced = ["/election", "/leader", "/health", "/Health/", "/alive", "/quorum"];
        string[] traced = ["/election/shop/jobs", "/jobs"];

        foreach (var path in untraced.Concat(traced))
            await worker.GetAsync(path);
        await worker.StopAsync();

        Assert.Equal(traced, exported.Paths.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_election_page_is_traced_without_its_assets_and_live_updates()
    {
        var dashboard = await DashboardAsync();
        var exported = ExportedRequests.Of(dashboard.Services);

        foreach (var path in new[] { "/", "/page.css", "/live" })
        {
            using var response = await dashboard.Http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }

        await dashboard.StopAsync();

        Assert.Equal(["/"], exported.Paths);
    }

    [Fact]
    public async Task The_lookup_of_a_partition_which_the_page_polls_is_not_traced()
    {
        await LeadAsync(Memory, "b");
        var relay = new StoredPartitions(Memory, Election, "relay");
        await relay.PlanAsync(PartitionPlan.Unassigned(6));
        await relay.ReportAsync("a", "rrrrrr");
        var dashboard = await DashboardAsync(Memory);
        await dashboard.PageAsync("6 partitions");
        var exported = ExportedRequests.Of(dashboard.Services);

        var found = await dashboard.Http.GetStringAsync($"/partitions.txt?election={Election}&service=relay&index=2");
        await dashboard.Http.GetStringAsync("/");
        await dashboard.StopAsync();

        Assert.StartsWith("Partition 2: running on a", found, StringComparison.Ordinal);
        Assert.Equal(["/"], exported.Paths.Distinct());
    }

    [Theory]
    [InlineData("/admin", HttpStatusCode.OK)]
    [InlineData("/Admin/", HttpStatusCode.OK)]
    [InlineData("/mistyped/admin", HttpStatusCode.NotFound)]
    public async Task No_query_value_is_exported_although_the_AppHost_disables_redaction(
        string path, HttpStatusCode status)
    {
        var dashboard = await DashboardAsync(
            null, DisableRedaction, $"DASHBOARD_ADMIN_TOKEN={AdminToken}", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        var exported = ExportedRequests.Of(dashboard.Services);

        using var link = await dashboard.Http.GetAsync($"{path}?token={AdminToken}");
        using var other = await dashboard.Http.GetAsync("/other?color=red");
        await dashboard.StopAsync();

        Assert.Equal(status, link.StatusCode);
        var values = exported.Spans.SelectMany(span => span.TagObjects).Select(tag => $"{tag.Value}").ToList();
        Assert.DoesNotContain(values, value => value.Contains(AdminToken, StringComparison.Ordinal));
        Assert.Contains("?color=Redacted", values);
        Assert.Contains(path, exported.Paths);
    }

    [Theory]
    [InlineData("/orders/17", "GET /orders/{id}", "/orders/{id}")]
    [InlineData("/shop/carts/17", "GET /shop/carts/{id}", "/shop/carts/{id}")]
    [InlineData("/broken/17", "GET /broken/{id}", "/broken/{id}")]
    [InlineData("/unknown/17", "GET", null)]
    public async Task A_request_is_named_after_its_route_and_not_after_its_path(string path, string name, string? route)
    {
        var span = await ExportAsync(path);

        Assert.Equal(name, span.DisplayName);
        Assert.Equal(route, span.GetTagItem("http.route"));
    }

    [Theory]
    [InlineData("/orders/17", 200, ActivityStatusCode.Unset)]
    [InlineData("/unknown/17", 404, ActivityStatusCode.Unset)]
    [InlineData("/unavailable", 503, ActivityStatusCode.Error)]
    [InlineData("/broken/17", 500, ActivityStatusCode.Error)]
    public async Task A_request_has_its_status_code_and_is_an_error_if_the_server_failed(
        string path, int statusCode, ActivityStatusCode status)
    {
        var span = await ExportAsync(path);

        Assert.Equal(statusCode, span.GetTagItem("http.response.status_code"));
        Assert.Equal(status, span.Status);
    }

    [Fact]
    public async Task An_exception_that_an_error_page_handles_is_one_failed_span_with_the_requested_path()
    {
        var span = await ExportAsync("/broken/17", errorPage: "/error");

        Assert.Equal("/broken/17", span.GetTagItem("url.path"));
        Assert.Equal(500, span.GetTagItem("http.response.status_code"));
        Assert.Equal(ActivityStatusCode.Error, span.Status);
    }

    /// <summary>Sends one request to an application with the service defaults, and returns its only span.</summary>
    /// <param name="path">The path of the request.</param>
    /// <param name="errorPage">The path that handles exceptions, or null to respond with problem details.</param>
    private static async Task<Activity> ExportAsync(string path, string? errorPage = null)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddProblemDetails();
        await using var app = builder.AddServiceDefaults().Build();
        app.UseExceptionHandler(new ExceptionHandlerOptions { ExceptionHandlingPath = errorPage });
        app.MapGet("/error", () => "The request has failed.");
        app.MapGet("/orders/{id}", (int id) => id);
        app.MapGroup("/shop").MapGet("/carts/{id}", (int id) => id);
        app.MapGet("/unavailable", () => Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        app.MapGet("/broken/{id}", int (int id) => throw new InvalidOperationException($"Order {id} is invalid."));
        var exported = ExportedRequests.Of(app.Services);
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        using var response = await http.GetAsync(path);
        await app.StopAsync();

        return Assert.Single(exported.Spans);
    }
}
