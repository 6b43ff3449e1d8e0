using Hangfire;
using Hangfire.PostgreSql;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A Hangfire server on PostgreSQL. The server that runs the single job is the leader.</summary>
/// <param name="connection">The database's connection string.</param>
/// <param name="leaseDuration">How long until an abandoned job becomes available to other servers.</param>
internal sealed class HangfireContender(string connection, TimeSpan leaseDuration) : IContender
{
    private readonly PostgreSqlStorage _storage = new(
        new Hangfire.PostgreSql.Factories.NpgsqlConnectionFactory(connection, new PostgreSqlStorageOptions()),
        new PostgreSqlStorageOptions
        {
            InvisibilityTimeout = leaseDuration,
            UseSlidingInvisibilityTimeout = true,
            EnableLongPolling = true,
            QueuePollInterval = TimeSpan.FromSeconds(1),
        });

    private BackgroundJobServer? _server;

    public Task CampaignAsync()
    {
        var statistics = _storage.GetMonitoringApi().GetStatistics();
        if (statistics.Enqueued + statistics.Processing == 0)
            new BackgroundJobClient(_storage).Enqueue(() => LeadAsync(CancellationToken.None));
        _server = new BackgroundJobServer(new BackgroundJobServerOptions { StopTimeout = TimeSpan.Zero }, _storage);
        return Task.CompletedTask;
    }

    public Task ResignAsync()
    {
        _server!.SendStop();
        return _server.WaitForShutdownAsync(CancellationToken.None);
    }

    /// <summary>
    /// The job that represents the leadership. It is public because Hangfire invokes only public methods.
    /// </summary>
    public static Task LeadAsync(CancellationToken stopping) => ContenderJob.Body(stopping);
}
