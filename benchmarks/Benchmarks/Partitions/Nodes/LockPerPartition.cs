using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using Medallion.Threading;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>The hand-written alternative: a node runs every partition whose lock it can acquire.</summary>
internal sealed class LockPerPartition(string store, string connection, string name, int count) : BackgroundService
{
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromSeconds(1);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store == Names.Redis ? WaitOnRedisAsync(stoppingToken) : PollPostgresAsync(stoppingToken);

    private async Task WaitOnRedisAsync(CancellationToken stopping)
    {
        var database = (await ConnectionMultiplexer.ConnectAsync(connection)).GetDatabase();
        await Task.WhenAll(Enumerable.Range(0, count).Select(async index =>
        {
            var redisLock =
                new RedisDistributedLock($"{name}-{index}", database, options => options.Expiry(Elector.LeaseDuration));
            await RunAsync(index, await redisLock.AcquireAsync(cancellationToken: stopping), stopping);
        }));
    }

    /// <summary>Polls, because each waiting lock needs a connection, and the server does not have that many.</summary>
    private async Task PollPostgresAsync(CancellationToken stopping)
    {
        var locks = Enumerable.Range(0, count)
            .Select(index => new PostgresDistributedLock(new PostgresAdvisoryLockKey(index), connection))
            .ToList();
        var running = new Dictionary<int, Task>();
        using var timer = new PeriodicTimer(s_pollPeriod);
        try
        {
            do
            {
                foreach (var index in Enumerable.Range(0, count).Where(index => !running.ContainsKey(index)))
                {
                    if (await locks[index].TryAcquireAsync(cancellationToken: stopping) is { } handle)
                        running[index] = RunAsync(index, handle, stopping);
                }
            }
            while (await timer.WaitForNextTickAsync(stopping));
        }
        finally
        {
            await Task.WhenAll(running.Values);
        }
    }

    private static async Task RunAsync(int index, IDistributedSynchronizationHandle handle, CancellationToken stopping)
    {
        await using (handle)
        {
            NodeProtocol.RecordStart(index);
            await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            NodeProtocol.RecordStop(index);
        }
    }
}
