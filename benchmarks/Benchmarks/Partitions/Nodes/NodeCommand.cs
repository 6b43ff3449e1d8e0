using System.Diagnostics;
using System.Globalization;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Implements <c>partitions KIND STORE NAME COUNT</c>, a child process that runs partitions.</summary>
internal static class NodeCommand
{
    public const string CommandName = "partitions";

    public static void Run(string[] arguments)
    {
        if (arguments is not [var kindName, var store, var name, var countText])
            throw new ArgumentException("Usage: partitions KIND STORE NAME COUNT");
        var (kind, count) = (Enum.Parse<NodeKind>(kindName), int.Parse(countText, CultureInfo.InvariantCulture));
        var builder = NodeProtocol.CreateBuilder();
        if (kind == NodeKind.Locks)
        {
            builder.Services.AddHostedService(_ => new LockPerPartition(store, NodeProtocol.Connection, name, count));
        }
        else
        {
            var election =
                builder.AddElection(name, options => options.FailoverOnProcessExit &= kind != NodeKind.OwnRemote);
            UseStore(election, store, NodeProtocol.Connection)
                .AddHostedService<PlainService>()
                .AddPartitionedService<PartitionedService>(count);
        }

        var host = builder.Build();
        NodeProtocol.Run(host, () => AwaitRenewal(host.Services.GetRequiredService<ILeaderElection>()));
    }

    public static ElectionBuilder UseStore(ElectionBuilder election, string store, string connection) => store switch
    {
        Names.Redis => election.UseRedis(ConnectionMultiplexer.Connect(connection)),
        Names.Postgres => election.UsePostgres(NpgsqlDataSource.Create(connection)),
        Names.MariaDb => election.UseSql(_ => new MySqlConnection(connection)),
        Names.Sqlite => election.UseSql(_ => new SqliteConnection(connection)),
        Names.Files => election.UseFile(connection),
        _ => throw new ArgumentException($"Unknown store '{store}'."),
    };

    /// <summary>Blocks until the remaining trust window grows, for at most one lease duration.</summary>
    private static void AwaitRenewal(ILeaderElection election)
    {
        var (startedAt, previous) = (Stopwatch.GetTimestamp(), TimeSpan.MaxValue);
        while (election.Leadership?.TrustLeft is { } left && left <= previous &&
            Stopwatch.GetElapsedTime(startedAt) < Elector.LeaseDuration)
        {
            previous = left;
            Thread.Sleep(2);
        }
    }

    private abstract class RecordingService(int index) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            NodeProtocol.RecordStart(index);
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            NodeProtocol.RecordStop(index);
        }
    }

    private sealed class PlainService() : RecordingService(NodeProtocol.PlainElection);

    private sealed class PartitionedService(PartitionContext partition) : RecordingService(partition.Index);
}
