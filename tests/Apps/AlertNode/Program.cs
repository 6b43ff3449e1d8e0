using AspireElection.Hosting;
using AspireElection.Jobs;
using OpenTelemetry.Metrics;

// A worker for the alert tests. Its job fails while the file that the setting FailIf names exists.
var builder = WebApplication.CreateBuilder(args);
builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddPrometheusExporter());
builder.AddElection("shop")
    .UseRedis(options => options.ConnectionString = builder.Configuration["Redis"])
    .AddLeaderJob("report", JobSchedule.Every(TimeSpan.FromSeconds(2)), (_, _) =>
        File.Exists(builder.Configuration["FailIf"]) ? throw new IOException("The disk is full.") : Task.CompletedTask);

var app = builder.Build();
app.MapPrometheusScrapingEndpoint();
await app.RunAsync();
