using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>Runs a web application until its store or a job fails, and collects everything that it shows.</summary>
internal sealed class ObservedApplication : ILoggerProvider, ILogger
{
    public const string ConnectionName = "server";

    private readonly ConcurrentQueue<string> _output = new();

    public IEnumerable<string> Output => _output;

    public bool HasStarted { get; private set; }

    /// <summary>The error of the start, the store or the job.</summary>
    public string? Error { get; private set; }

    /// <param name="connectionString">The value of <see cref="ConnectionName"/>.</param>
    /// <param name="register">Registers the store and the work.</param>
    /// <param name="job">The job that is expected to fail, or null if the store is.</param>
    public static async Task<ObservedApplication> RunAsync(
        string connectionString, Action<ElectionBuilder> register, string? job = null)
    {
        var observed = new ObservedApplication();
        using var spans = observed.ListenToSpans();
        using var meters = observed.ListenToMeters();
        var builder = WebApplication.CreateBuilder(
            ["--urls=http://127.0.0.1:0", "--hostBuilder:reloadConfigOnChange=false"]);
        builder.Configuration[$"ConnectionStrings:{ConnectionName}"] = connectionString;
        builder.Logging.ClearProviders().AddProvider(observed).SetMinimumLevel(LogLevel.Trace);
        builder.Services.AddHealthChecks();
        builder.Services.AddAuthorizationBuilder().AddPolicy("all", policy => policy.RequireAssertion(_ => true));
        try
        {
            register(builder.AddElection("shop", options => options.WaitForMigrations = false));
            await using var app = builder.Build();
            app.MapElectionDashboard("/election").AllowAnonymous();
            app.MapElectionAdmin("/admin", "all");
            await app.StartAsync();
            observed.HasStarted = true;
            await observed.InspectAsync(app, job);
            meters.RecordObservableInstruments();
            await app.StopAsync();
        }
        catch (Exception error) when (!observed.HasStarted)
        {
            observed.Error = error.Message;
            observed._output.Enqueue($"start: {error}");
        }

        return observed;
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        _output.Enqueue($"log: {formatter(state, exception)} {exception}");

    public void Dispose()
    {
        // The test reads the output after the host has disposed its loggers.
    }

    private async Task InspectAsync(WebApplication app, string? job)
    {
        var election = app.GetElection("shop");
        await Wait.UntilAsync(
            async () =>
            {
                Error = job is null
                    ? election.StoreError
                    : (await election.GetJobsAsync()).SingleOrDefault()?.LastError;
                return Error is not null;
            },
            "an error is reported",
            within: TimeSpan.FromMinutes(1));
        _output.Enqueue($"error: {Error}");

        var health = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        foreach (var entry in health.Entries.Values)
            _output.Enqueue($"health: {entry.Description} {entry.Exception} {string.Join(' ', entry.Data)}");

        using var client = new HttpClient(new HttpClientHandler { UseProxy = false });
        string[] paths = ["election", "election/incident.md", "admin/shop/jobs"];
        await Task.WhenAll([ReadLedgerAsync(app), .. paths.Select(async path =>
        {
            using var response = await client.GetAsync(new Uri($"{app.Urls.First()}/{path}"));
            _output.Enqueue($"{path}: {await response.Content.ReadAsStringAsync()}");
        })]);
    }

    private async Task ReadLedgerAsync(WebApplication app)
    {
        var store = app.Services.GetRequiredKeyedService<IElectionStore>("shop");
        var error = await Record.ExceptionAsync(async () => await store.ReadAsync("shop", "", CancellationToken.None));
        _output.Enqueue($"exception: {error}");
    }

    private ActivityListener ListenToSpans()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("AspireElection", StringComparison.Ordinal),
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
            {
                var tags = span.TagObjects.Concat(span.Events.SelectMany(spanEvent => spanEvent.Tags));
                _output.Enqueue($"span: {span.DisplayName} {span.StatusDescription} {string.Join(' ', tags)}");
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private MeterListener ListenToMeters()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, meters) => meters.EnableMeasurementEvents(instrument),
        };
        listener.SetMeasurementEventCallback<int>(OnMeasurement);
        listener.SetMeasurementEventCallback<long>(OnMeasurement);
        listener.SetMeasurementEventCallback<double>(OnMeasurement);
        listener.Start();
        return listener;
    }

    private void OnMeasurement<T>(
        Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state) =>
        _output.Enqueue($"metric {instrument.Meter.Name}: {string.Join(' ', tags.ToArray())}");
}
