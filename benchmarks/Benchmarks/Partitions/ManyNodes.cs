using System.Diagnostics;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Runs 40 hosts in this process, each with a separate client of the store.</summary>
internal sealed class ManyNodes(Run run, Subject subject, string connection)
{
    private const int Size = 40;

    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(20);

    private readonly string _election = $"shop-{Random.Shared.Next():x8}";
    private readonly Dictionary<int, IHost> _hosts = [];
    private readonly Timeline _timeline = new();

    public static async Task MeasureAsync(Run run, Subject subject)
    {
        var nodes = new ManyNodes(run, subject, await subject.CreateConnectionAsync(run.Servers));
        try
        {
            await nodes.MeasureAsync();
        }
        finally
        {
            await Task.WhenAll(nodes._hosts.Keys.ToList().Select(nodes.StopAsync));
            await MySqlConnection.ClearAllPoolsAsync();
        }
    }

    private async Task MeasureAsync()
    {
        var since = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, Size).Select(StartAsync));
        await SettleAsync();
        Add(PartitionNames.EvenTime, "ms", t => Stopwatch.GetElapsedTime(since, t.ChangedAt).TotalMilliseconds);
        since = Stopwatch.GetTimestamp();
        await Task.Delay(s_idleTime, run.Stop);
        Add(PartitionNames.IdleMoves, "", timeline => timeline.CountMoves(since));
        if (subject.Store == Names.Postgres)
        {
            var database = new NpgsqlConnectionStringBuilder(connection).Database;
            var sessions = await (await run.Servers.PostgresAsync())
                .QueryAsync($"SELECT count(*) FROM pg_stat_activity WHERE datname = '{database}'");
            Add(PartitionNames.Connections, "", _ => (long)sessions! / (double)Size);
        }

        var share = (double)subject.Count / Size;
        since = Stopwatch.GetTimestamp();
        await StopAsync(Size / 2);
        await SettleAsync();
        Add(PartitionNames.StopMoves, "×", timeline => timeline.CountMoves(since) / share);
        since = Stopwatch.GetTimestamp();
        await StartAsync(Size);
        await SettleAsync();
        Add(PartitionNames.JoinMoves, "×", timeline => timeline.CountMoves(since) / share);
        Add(PartitionNames.Overlaps, "", timeline => timeline.CountOverlaps(long.MaxValue));
    }

    private Task StartAsync(int node)
    {
        var builder = NodeProtocol.CreateBuilder();
        builder.Services.AddSingleton(new Node(node, _timeline));
        // Drivers share a pool among equal connection strings.
        var own = subject.Store == Names.Redis ? connection : $"{connection};Application Name={_election}-{node}";
        var election = builder.AddElection(_election, options => options.NodeId = $"node-{node}");
        if (subject.Store == Names.Redis)
            election.UseRedis(options => options.ConnectionString = own);
        else if (subject.Store == Names.Postgres)
            election.UsePostgres(options => options.ConnectionString = own);
        else
            NodeCommand.UseStore(election, subject.Store, own);
        election.AddPartitionedService<Service>(subject.Count);
        return (_hosts[node] = builder.Build()).StartAsync(run.Stop);
    }

    private async Task StopAsync(int node)
    {
        _hosts.Remove(node, out var host);
        await host!.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private async Task SettleAsync()
    {
        for (var startedAt = Stopwatch.GetTimestamp(); ;)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), run.Stop);
            lock (_timeline)
            {
                var counts = _hosts.Keys.Select(_timeline.CountRunningOn).ToList();
                if (_timeline.CountRunning() == subject.Count && counts.Max() - counts.Min() <= 1 &&
                    Stopwatch.GetElapsedTime(_timeline.ChangedAt) > subject.QuietTime)
                    return;
                if (Stopwatch.GetElapsedTime(startedAt) > subject.Timeout)
                    throw new TimeoutException($"{PartitionNames.Unsettled} {string.Join(", ", counts)} partitions");
            }
        }
    }

    private void Add(string measurement, string unit, Func<Timeline, double> value)
    {
        lock (_timeline)
            run.Add(new Figure(subject.FigureName(measurement), unit, [value(_timeline)]));
    }

    private sealed record Node(int Id, Timeline Timeline);

    private sealed class Service(PartitionContext partition, Node node) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Record(node.Timeline.Start);

        public Task StopAsync(CancellationToken cancellationToken) => Record(node.Timeline.End);

        private Task Record(Action<int, int, long> record)
        {
            lock (node.Timeline)
                record(node.Id, partition.Index, Stopwatch.GetTimestamp());
            return Task.CompletedTask;
        }
    }
}
