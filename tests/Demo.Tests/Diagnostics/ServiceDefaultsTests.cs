using System.Diagnostics;
using AspireElection.ServiceDefaults;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Trace;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests an application that adds its own services, pages and tracing to the service defaults.</summary>
[Collection(ProcessWideListeners.Name), Suite(TestSuite.Smoke)]
public sealed class ServiceDefaultsTests
{
    private readonly WebApplicationBuilder _builder =
        WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);

    public ServiceDefaultsTests() => _builder.Logging.ClearProviders();

    [Fact]
    public async Task A_service_can_inject_the_current_request()
    {
        _builder.AddServiceDefaults().Services.AddScoped<Caller>();
        await using var app = _builder.Build();
        app.MapGet("/me", (Caller caller) => caller.Path);
        using var http = await StartAsync(app);

        Assert.Equal("/me", await http.GetStringAsync("/me"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_applications_filter_and_tags_apply_together_with_the_defaults(bool defaultsComeFirst)
    {
        if (defaultsComeFirst)
            _builder.AddServiceDefaults();
        _builder.Services.AddOpenTelemetry().WithTracing(tracing => tracing.AddAspNetCoreInstrumentation(options =>
        {
            options.Filter = http => http.Request.Path != "/private";
            options.EnrichWithHttpRequest = (span, _) => span.SetTag("tenant", "north");
        }));
        if (!defaultsComeFirst)
            _builder.AddServiceDefaults();

        var span = Assert.Single(await ExportAsync("/health", "/private", "/orders?token=1234"));

        Assert.Equal("/orders", span.GetTagItem("url.path"));
        Assert.Equal("north", span.GetTagItem("tenant"));
        Assert.Null(span.GetTagItem("url.query"));
    }

    [Theory]
    [InlineData("/admin")]
    [InlineData("/admin?page=2")]
    public async Task The_applications_admin_page_is_traced(string url)
    {
        _builder.AddServiceDefaults();

        var span = Assert.Single(await ExportAsync(url));

        Assert.Equal("/admin", span.GetTagItem("url.path"));
    }

    [Fact]
    public async Task A_sampler_can_select_requests_by_their_path()
    {
        _builder.AddServiceDefaults();
        _builder.Services.AddOpenTelemetry().WithTracing(tracing => tracing.SetSampler(new PathSampler("/orders")));

        var span = Assert.Single(await ExportAsync("/carts", "/orders"));

        Assert.Equal("/orders", span.GetTagItem("url.path"));
    }

    [Fact]
    public async Task A_span_is_recorded_if_its_source_has_the_applications_name()
    {
        using var own = new ActivitySource(_builder.Environment.ApplicationName);
        using var other = new ActivitySource($"{own.Name}.Other");
        await using var app = _builder.AddServiceDefaults().Build();
        await app.StartAsync();

        using var otherSpan = other.StartActivity("checkout");
        using var ownSpan = own.StartActivity("checkout");

        Assert.True(ownSpan?.Recorded);
        Assert.Null(otherSpan);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    public async Task An_application_with_a_blank_name_starts_and_traces_its_requests(string name)
    {
        _builder.Environment.ApplicationName = name;
        _builder.AddServiceDefaults();

        var span = Assert.Single(await ExportAsync("/orders"));

        Assert.Equal("/orders", span.GetTagItem("url.path"));
    }

    private static async Task<HttpClient> StartAsync(WebApplication app)
    {
        await app.StartAsync();
        return new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
    }

    private async Task<IReadOnlyList<Activity>> ExportAsync(params string[] urls)
    {
        await using var app = _builder.Build();
        app.MapDefaultEndpoints();
        app.MapGet("/{name}", (string name) => name);
        var exported = ExportedRequests.Of(app.Services);
        using var http = await StartAsync(app);

        foreach (var url in urls)
            await http.GetStringAsync(url);
        await app.StopAsync();

        return exported.Spans;
    }

    private sealed class Caller(IHttpContextAccessor requests)
    {
        public string? Path => requests.HttpContext?.Request.Path.Value;
    }

    private sealed class PathSampler(string path) : Sampler
    {
        public override SamplingResult ShouldSample(in SamplingParameters samplingParameters) =>
            new(isSampled: samplingParameters.Tags?.Contains(new("url.path", path)) == true);
    }
}
