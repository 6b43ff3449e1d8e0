using AspireElection.Hosting;
using Microsoft.AspNetCore.Builder;

namespace AspireElection.FaultNodes;

/// <summary>Reports whether this process has finished its migrations, including the record of their result.</summary>
internal static class MigrationStatus
{
    public const string Path = "/migrated";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    public static void Map(WebApplication app, string election) =>
        app.MapGet(Path, () => HasMigratedAsync(app.GetElection(election)));

    private static async Task<bool> HasMigratedAsync(Candidate election)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        try
        {
            await election.WaitForJobAsync("migrations", timeout.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
