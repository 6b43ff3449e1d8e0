// Every replica serves requests, and only the leader runs Shipping. Start a second replica on another port:
//   ConnectionStrings__redis=localhost:6379 dotnet run --urls http://127.0.0.1:5001
using AspireElection.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.AddElection("shop").UseRedis("redis").AddHostedService<Shipping>();
builder.Services.AddHealthChecks().AddElection("shop");

var app = builder.Build();
app.MapGet("/", () => "Every replica serves this endpoint.");
app.MapPost("/reindex", () => "Only the leader serves this endpoint. Followers redirect to it.").RequireLeader("shop");
app.MapElectionDashboard("/election"); // Add .RequireAuthorization() if others can reach the application.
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
