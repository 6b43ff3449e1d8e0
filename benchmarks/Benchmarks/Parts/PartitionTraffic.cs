using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Faults.Harness;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Counts what three nodes exchange with the store while no tenant's job is due.</summary>
internal sealed partial class PartitionTraffic : IPart
{
    private const int NodeCount = 3;

    private static readonly TimeSpan s_settlingTime = TimeSpan.FromSeconds(45);

    public static Subject[] Subjects { get; } =
        [.. Subject.OnBothStores(NodeKind.Own, 12), .. Subject.OnBothStores(NodeKind.Own, 1000)];

    public string Name => "partitions-traffic";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(120);

    public Task MeasureAsync(Run run) => Task.WhenAll(Subjects.Select(subject => MeasureAsync(run, subject)));

    private static async Task MeasureAsync(Run run, Subject subject)
    {
        var (redis, postgres) = (await run.Servers.RedisAsync(), await run.Servers.PostgresAsync());
        var database = subject.Store == Names.Redis
            ? null
            : new NpgsqlConnectionStringBuilder(await run.Servers.NewDatabaseAsync());
        await using var proxy = new TcpProxy(database?.Port ?? redis.Port);
        long bytes = 0, commands = 0;
        proxy.ToNode.OnChunk = (_, chunk) => Interlocked.Add(ref bytes, chunk.Length);
        proxy.ToServer.OnChunk = (_, chunk) =>
        {
            Interlocked.Add(ref bytes, chunk.Length);
            Interlocked.Add(ref commands, RedisCommand().Count(Encoding.Latin1.GetString(chunk.Span)));
        };
        database?.Port = proxy.Port;
        var store = database?.ConnectionString ?? $"127.0.0.1:{proxy.Port},password={redis.Password}";
        var election = $"shop{subject.Count}";
        IHost[] hosts = [.. Enumerable.Range(1, NodeCount).Select(node => Build(subject, store, election, node))];
        try
        {
            await Task.WhenAll(hosts.Select(host => host.StartAsync(run.Stop)));
            await Task.Delay(s_settlingTime, run.Stop);
            var owners = await ListOwnersAsync();
            var (requestsBefore, bytesBefore, time) = (await CountRequestsAsync(), bytes, Stopwatch.StartNew());
            await Task.Delay(TimeSpan.FromMinutes(1), run.Stop);
            var minutes = time.Elapsed.TotalMinutes;
            run.Add(new(subject.FigureName(PartitionNames.Traffic), "MB", [(bytes - bytesBefore) / 1e6 / minutes]));
            var requests = await CountRequestsAsync() - requestsBefore;
            run.Add(new(subject.FigureName(PartitionNames.Requests), "", [requests / minutes]));
            if (owners.Count != subject.Count || !owners.SequenceEqual(await ListOwnersAsync()))
                run.ReportFailure($"{subject.Count} tenants on {subject.Store} were not at rest");
        }
        finally
        {
            await Task.WhenAll(hosts.Select(SqlStatements.StopAsync));
        }

        async Task<long> CountRequestsAsync() => database is null ? commands : (long)(await postgres.QueryAsync(
            $"SELECT xact_commit + xact_rollback FROM pg_stat_database WHERE datname = '{database.Database}'"))!;

        async Task<List<CandidateId>> ListOwnersAsync()
        {
            var map = await hosts[0].GetElection(election).GetPartitionsAsync("bill", run.Stop);
            return [.. map.Partitions.Select(partition => partition.Owner).OfType<CandidateId>()];
        }
    }

    private static IHost Build(Subject subject, string store, string name, int node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:store"] = store;
        var election = builder.AddElection(name, options => options.NodeId = $"node-{node}");
        (subject.Store == Names.Redis ? election.UseRedis("store") : election.UsePostgres("store")).AddPartitionedJob(
            "bill",
            JobSchedule.Every(TimeSpan.FromHours(1)),
            (_, _) => Task.FromResult(Enumerable.Range(0, subject.Count).Select(tenant => $"tenant-{tenant}")),
            (_, _) => Task.CompletedTask);
        return builder.Build();
    }

    [GeneratedRegex(@"\*\d+\r\n\$")]
    private static partial Regex RedisCommand();
}
