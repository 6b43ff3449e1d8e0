// A worker without ASP.NET Core. All replicas have the same node ID, so the AppHost cannot rely on it.
using AspireElection.Hosting;
using AspireElection.Jobs;

var builder = Host.CreateApplicationBuilder(args);
var folder = builder.Configuration["Folder"]!;
var shop = AddElection("shop")
    .AddMigrations<IConfiguration>((_, _) => WorkAsync("migrations"))
    .AddLeaderJob("report", JobSchedule.Cron("0 2 1 1 *"), (_, _) => WorkAsync("report"), JobRetry.Never)
    .AddLeaderJob("plain", JobSchedule.Manual, (_, token) => Task.Delay(Timeout.Infinite, token))
    .AddPartitionedJob("bill", JobSchedule.Manual, 4, (context, _) => WorkAsync($"bill-{context.Partition!.Key}"));
if (builder.Configuration["ExtraJob"] is { } extra)
    shop.AddLeaderJob(extra, JobSchedule.Manual, (_, _) => Task.CompletedTask);

var mail = AddElection(builder.Configuration["SecondElection"] ?? "mail");
if (File.Exists(Path.Combine(folder, "scheduler.enabled")))
    mail.AddHostedService<Scheduler>(options => options.StartsOncePerProcess = true);

await builder.Build().RunAsync();

ElectionBuilder AddElection(string name) =>
    builder.AddElection(name, o => (o.NodeId, o.LeaseDuration) = ("node", TimeSpan.FromSeconds(4))).UseFile(folder);

// A test makes work fail by creating a file.
Task WorkAsync(string name) => File.Exists(Path.Combine(folder, $"{name}.fails"))
    ? throw new IOException($"The <b>{name}</b> server is down.")
    : Task.CompletedTask;

internal sealed class Scheduler(IConfiguration configuration) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var path = Path.Combine(configuration["Folder"]!, $"scheduler-{Environment.ProcessId}.started");
        await File.WriteAllTextAsync(path, "", stoppingToken);
        await Task.Delay(Timeout.Infinite, stoppingToken);
    }
}
