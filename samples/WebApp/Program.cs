// Every replica takes orders, and one of them ships. Start a second one with another address:
//   ConnectionStrings__redis=localhost:6379 dotnet run --urls http://127.0.0.1:5001
using AspireElection.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.AddElection("shop").UseRedis("redis").AddHostedService<Shipping>();
builder.Services.AddHealthChecks().AddElection("shop");

var app = builder.Build();
app.MapGet("/", () => "Every replica answers this.");
app.MapPost("/reindex", () => "Only the leader does this. Others send the caller on to it.").RequireLeader("shop");
app.MapElectionDashboard("/election"); // where others reach it: .RequireAuthorization()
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
