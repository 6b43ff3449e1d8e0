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
        var election = builder.AddElection(name, options => options.WaitForMigrations = false)
            .UsePostgres(options => options.ConnectionString = connectionString);
        election.AddSqlMigrations(_ =>
        [
            new($"{name}-1.sql", $"SELECT '{name}'"),
            new SqlMigration($"{name}-2.sql", $"-- aspire-election:no-transaction\nSELECT '{name}'"),
        ]);
        if (store == "memory")
            election.UseInProcess();

        using var host = builder.Build();
        await host.StartAsync();
        Console.Write(await WaitForOutcomeAsync(host.GetElection(name)));
        await host.StopAsync();
        return 0;
    }

    private static async Task<string> WaitForOutcomeAsync(Candidate node)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            var job = node.IsLeader ? (await node.GetJobsAsync(limit.Token)).SingleOrDefault() : null;
            if (job?.Status == LeaderJobStatus.Done)
                return Migrated;

            var error = node.StoreError ?? job?.LastError;
            if (error is not null && !IsProvisional(error))
                return error;

            await poll.WaitForNextTickAsync(limit.Token);
        }
    }

    /// <summary>On a busy machine, these come before the success, or before an error that names the cause.</summary>
    private static bool IsProvisional(string error) =>
        error.StartsWith("The thread pool is starved", StringComparison.Ordinal) ||
        error.EndsWith("has not responded yet.", StringComparison.Ordinal);
}
