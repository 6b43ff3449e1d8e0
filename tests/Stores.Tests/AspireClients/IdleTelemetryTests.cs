using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace AspireElection.Tests.AspireClients;

/// <summary>Listens to every source of the process, with the sampler of an AppHost, so it must run alone.</summary>
[CollectionDefinition(nameof(IdleTelemetryTests), DisableParallelization = true)]
[Collection(nameof(IdleTelemetryTests))]
public sealed class IdleTelemetryTests(
    PostgresServer postgres, RedisServer redis, EtcdServer etcd, KubernetesServer kubernetes)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>, IClassFixture<EtcdServer>,
        IClassFixture<KubernetesServer>
{
    [Fact]
    public async Task Idle_elections_export_no_span_and_log_nothing_through_instrumented_clients()
    {
        var (spans, log) = (new ExportedSpans(), new CapturingLogger(LogLevel.Information));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log).AddFilter("Npgsql.Command", LogLevel.Warning);
        builder.AddRedisClient("redis", settings => settings.ConnectionString = redis.ConnectionString);
        builder.AddNpgsqlDataSource("db", settings => settings.ConnectionString = postgres.ConnectionString);
        builder.Services.AddOpenTelemetry().WithTracing(tracing => tracing
            .AddSource("System.Net.Http", "Grpc.Net.Client").SetSampler(new AlwaysOnSampler()).AddProcessor(spans));
        using var client = kubernetes.Client();
        ElectionBuilder[] elections =
        [
            builder.AddElection("redis").UseRedis(),
            builder.AddElection("postgres").UsePostgres(),
            builder.AddElection("sql").UseSql(host => host.GetRequiredService<NpgsqlDataSource>().CreateConnection()),
            builder.AddElection("etcd").UseEtcd(options => options.ConnectionString = etcd.ConnectionString),
            builder.AddElection("kubernetes").UseKubernetes(_ => client, "default"),
        ];
        Array.ForEach(elections, e => e.AddLeaderJob("report", JobSchedule.Manual, (_, _) => Task.CompletedTask));

        (DateTime From, DateTime Until) idle;
        using (var host = builder.Build())
        {
            await host.StartAsync();
            await UntilAllHaveLedAsync(host, seconds: 3);
            (idle.From, var lines) = (DateTime.UtcNow, log.Lines.Count);
            await UntilAllHaveLedAsync(host, seconds: 15);
            Assert.Empty(log.Lines.Skip(lines));
            idle.Until = DateTime.UtcNow;
            await host.StopAsync();
        }

        // A busy machine can make a renewal slow, which is then traced on purpose.
        Assert.Contains(spans.All, span => span.DisplayName == "campaign");
        Assert.Empty(spans.All
            .Where(span => span.StartTimeUtc > idle.From && span.StartTimeUtc < idle.Until)
            .Where(span => span is not { DisplayName: "renew", Duration.TotalMilliseconds: >= 500 })
            .Select(span => $"{span.Source.Name}: {span.DisplayName}").Distinct());
    }

    private static Task UntilAllHaveLedAsync(IHost host, int seconds) => Wait.UntilAsync(
        () => host.Services.GetRequiredService<Elections>().Candidates
            .All(node => node.Leadership?.Age.TotalSeconds >= seconds),
        $"every election has had its leader for {seconds} s",
        () => "",
        TimeSpan.FromMinutes(1));

    private sealed class ExportedSpans : BaseProcessor<Activity>
    {
        public ConcurrentBag<Activity> All { get; } = [];

        public override void OnEnd(Activity data)
        {
            if (data.Recorded)
                All.Add(data);
        }
    }
}
