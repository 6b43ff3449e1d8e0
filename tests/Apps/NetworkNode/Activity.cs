using Microsoft.Extensions.Hosting;

namespace AspireElection.NetworkNode;

/// <summary>Work that observes its token and uses no database.</summary>
internal sealed class Activity : BackgroundService
{
    /// <summary>Prints when the work starts and stops, on a clock that all processes of the machine share.</summary>
    public static async Task ReportAsync(string name, CancellationToken stopping)
    {
        Console.WriteLine($"started {name} {Environment.TickCount64}");
        while (!stopping.IsCancellationRequested)
            await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
        Console.WriteLine($"stopped {name} {Environment.TickCount64}");
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => ReportAsync("service", stoppingToken);
}
