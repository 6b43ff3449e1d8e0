using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.ServiceDefaults;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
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
        Assert.Equal("?token=Redacted", span.GetTagItem("url.query"));
    }

    [Fact]
    public async Task Query_values_reach_neither_spans_nor_exported_logs_although_a_later_setting_disables_redaction()
    {
        var logs = new ExportedLogs();
        _builder.AddServiceDefaults().Configuration.AddCommandLine(
            ["--OTEL_DOTNET_EXPERIMENTAL_ASPNETCORE_DISABLE_URL_QUERY_REDACTION=true"]);
        _builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Information)
            .AddOpenTelemetry(logging => logging.AddProcessor(logs));

        var span = Assert.Single(await ExportAsync("/orders?access_token=secret==&all&code=secret"));

        Assert.Equal("?access_token=Redacted&all&code=Redacted", span.GetTagItem("url.query"));
        Assert.NotEmpty(logs.Messages);
        Assert.DoesNotContain(logs.Messages, message => message.Contains("=secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_health_endpoints_name_a_failing_check_without_its_description()
    {
        _builder.AddServiceDefaults().Services.AddHealthChecks()
            .AddCheck("mail", () => HealthCheckResult.Degraded("No mailbox for Jane Doe"), ["live"]);
        await using var app = _builder.Build().MapDefaultEndpoints();
        using var http = await StartAsync(app);

        Assert.Equal("Degraded; mail: Degraded\n", await http.GetStringAsync("/health"));
        Assert.Equal("Degraded; mail: Degraded\n", await http.GetStringAsync("/alive"));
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

    private sealed class ExportedLogs : BaseProcessor<LogRecord>
    {
        public ConcurrentQueue<string> Messages { get; } = new();

        public override void OnEnd(LogRecord data) => Messages.Enqueue(data.FormattedMessage ?? "");
    }

    private sealed class PathSampler(string path) : Sampler
    {
        public override SamplingResult ShouldSample(in SamplingParameters samplingParameters) =>
            new(isSampled: samplingParameters.Tags?.Contains(new("url.path", path)) == true);
    }
}
