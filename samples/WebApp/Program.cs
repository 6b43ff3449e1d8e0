// Every replica serves requests, and only the leader runs Shipping and the cleanup job. To start a second replica:
//   ConnectionStrings__redis=localhost:6379 dotnet run -- --environment Development --urls http://127.0.0.1:5001
using AspireElection;
using AspireElection.Hosting;
using AspireElection.Jobs;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddScoped<Carts>();
builder.AddElection("shop").UseRedis("redis")
    .AddHostedService<Shipping>()
    .AddLeaderJob("cleanup", JobSchedule.Cron("0 2 * * *"), (context, cancellationToken) =>
        context.Services.GetRequiredService<Carts>().DeleteExpiredAsync(cancellationToken));

var app = builder.Build();
app.MapGet("/", (ILeaderElection election) => $"Every replica serves this endpoint. This one is a {election.Role}.");
app.MapPost("/reindex", () => "Only the leader serves this endpoint. Followers redirect to it.").RequireLeader("shop");
// In other environments, add authentication and map the page with .RequireAuthorization().
if (app.Environment.IsDevelopment())
    app.MapElectionDashboard("/election");
app.MapHealthChecks("/health");
await app.RunAsync();

internal sealed class Shipping(ILogger<Shipping> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (await timer.WaitForNextTickAsync(stoppingToken))
            logger.LogInformation("Only the leader ships");
    }
}

internal sealed class Carts(ILogger<Carts> logger)
{
    public async Task DeleteExpiredAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
        logger.LogInformation("Deleted the expired carts");
    }
}
