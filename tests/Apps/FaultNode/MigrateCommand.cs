using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.FaultNodes;

/// <summary>
/// Applies SQL files to PostgreSQL, prints <see cref="Migrated"/> or the first error, and exits:
/// <c>migrate STORE CONNECTION</c>. The election's store is <c>postgres</c> or <c>memory</c>.
/// </summary>
internal static class MigrateCommand
{
    public const string CommandName = "migrate";
    public const string Migrated = "migrated";

    public static async Task<int> RunAsync(string store, string connectionString)
    {
        var name = $"shop-{Guid.NewGuid():N}";
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        var election = builder.AddElection(name).UsePostgres(options => options.ConnectionString = connectionString);
        election.AddSqlMigrations(_ =>
        [
            new($"{name}-1.sql", $"SELECT '{name}'"),
            new SqlMigration($"{name}-2.sql", $"-- aspire-election:no-transaction\nSELECT '{name}'"),
        ]);
        if (store == "memory")
            election.UseInProcess();

        using var host = builder.Build();
        using var abandon = new CancellationTokenSource();
        // The start does not end while the migrations fail.
        var start = host.StartAsync(abandon.Token);
        Console.Write(await WaitForOutcomeAsync(host.GetElection(name), start));
        await abandon.CancelAsync();
        await Task.WhenAny(start);
        await host.StopAsync();
        return 0;
    }

    private static async Task<string> WaitForOutcomeAsync(Candidate node, Task start)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            if (start.IsFaulted)
                await start;

            var job = await TryReadJobAsync(node, limit.Token);
            if (node.IsLeader && job?.Status == LeaderJobStatus.Done)
                return Migrated;

            var error = node.StoreError ?? job?.LastError;
            if (error is not null && !IsProvisional(error))
                return error;

            await poll.WaitForNextTickAsync(limit.Token);
        }
    }

    private static async Task<JobState?> TryReadJobAsync(Candidate node, CancellationToken cancellationToken)
    {
        try
        {
            return (await node.GetJobsAsync(cancellationToken)).SingleOrDefault();
        }
        catch (StoreUnavailableException)
        {
            // The candidate reports the cause as its store error.
            return null;
        }
    }

    /// <summary>On a busy machine, these come before the success, or before an error that names the cause.</summary>
    private static bool IsProvisional(string error) =>
        error.StartsWith("The thread pool is starved", StringComparison.Ordinal) ||
        error.EndsWith("has not responded yet.", StringComparison.Ordinal);
}
