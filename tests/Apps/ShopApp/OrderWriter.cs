using Microsoft.Extensions.Hosting;

namespace AspireElection.ShopApp;

/// <summary>
/// Writes orders under its term. If the file <c>hold</c> appears, it renames that to <c>held</c>, and sends one more
/// write after <c>held</c> has been deleted, whether or not it still leads.
/// </summary>
internal abstract class OrderWriter(ILeaderElection election) : BackgroundService
{
    protected abstract Task WriteAsync(Term term, string note, CancellationToken cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (election.Leadership?.Term is not { } term)
            return;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await WriteAsync(term, "regular", stoppingToken);
            if (File.Exists("hold"))
                await WriteLateAsync(term, timer);
        }
    }

    private async Task WriteLateAsync(Term term, PeriodicTimer timer)
    {
        File.Move("hold", "held");
        Console.WriteLine($"holding a write of term {term.Token}");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        while (File.Exists("held"))
            await timer.WaitForNextTickAsync(limit.Token);
        try
        {
            await WriteAsync(term, "late", limit.Token);
            Console.WriteLine("the late write was accepted");
        }
        catch (StaleTermException)
        {
            Console.WriteLine("the late write was rejected");
        }
    }
}
