using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using AspireElection.Tests.Servers;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.Workers;

/// <summary>
/// Tests real workers on real servers: their jobs, and servers that are unavailable, misconfigured or frozen.
/// </summary>
public sealed class WorkerOnServersTests(PostgresServer postgres, RedisServer redis)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>
{
    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task Jobs_run_on_the_leader_and_continue_on_its_successor(string store)
    {
        var flags = $"--store {store} --lock-name jobs-{store} --lease-duration 5s";
        await using var first = await StartAsync($"{flags} --node-id n1");
        await first.WaitUntilLeaderAsync();
        await UntilJobAsync(first, "cache-warming", j => j.GetProperty("runs").GetInt64() > 0);
        var term = (await first.ElectionAsync()).GetProperty("term").GetInt64();
        Assert.Equal("done", (await first.JobAsync("migrations")).GetProperty("state").GetString());
        var applied = await postgres.QueryAsync(
            "SELECT string_agg(file || ' ' || applied, ',' ORDER BY file) FROM applied_migrations");
        Assert.Equal(4L, await postgres.QueryAsync("SELECT count(*) FROM products"));
        var product = (await first.JsonAsync("/products")).GetProperty("products")[0];
        Assert.Equal(["id", "name", "priceCents", "updated", "term"], product.EnumerateObject().Select(p => p.Name));
        Assert.Equal("Ballot box", product.GetProperty("name").GetString());
        Assert.Equal(term, product.GetProperty("term").GetInt64());

        await using var second = await StartAsync($"{flags} --node-id n2");
        await second.WaitForMembersAsync(2);
        await first.StopAsync();
        await second.WaitUntilLeaderAsync();
        await UntilJobAsync(second, "stale-members", j => j.GetProperty("lastNode").GetString() == "n2");
        Assert.Equal(
            applied,
            await postgres.QueryAsync(
                "SELECT string_agg(file || ' ' || applied, ',' ORDER BY file) FROM applied_migrations"));
        var migrations = await second.JobAsync("migrations");
        Assert.Equal(1, migrations.GetProperty("runs").GetInt64());
        Assert.Equal("n1", migrations.GetProperty("lastNode").GetString());
        Assert.Equal(JsonValueKind.Null, migrations.GetProperty("lastError").ValueKind);
    }

    [Fact]
    public async Task The_trace_of_cache_warming_has_its_database_and_Redis_calls()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener { ShouldListenTo = _ => true, ActivityStopped = spans.Enqueue };
        ActivitySource.AddActivityListener(listener);

        await using var worker = await WorkerInProcess.StartAsync(
            "--store redis --node-id n1 --lock-name traced",
            $"ConnectionStrings__postgres={postgres.ConnectionString}",
            $"ConnectionStrings__redis={redis.ConnectionString}");

        await Wait.UntilAsync(
            () => spans.Where(span => span.Recorded).GroupBy(span => span.TraceId).Any(trace =>
                trace.Any(span => span.DisplayName == "job cache-warming") &&
                trace.Any(span => span.DisplayName == "SELECT products") &&
                trace.Any(span => span.Source.Name == "Npgsql") &&
                trace.Any(span => span.Source.Name.Contains("Redis", StringComparison.Ordinal))),
            "one trace has the job and its calls",
            () => string.Join('\n', spans.Where(span => span.Recorded).Select(s => $"{s.TraceId} {s.DisplayName}")),
            TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Without_Redis_cache_warming_is_reported_as_skipped_and_migrations_still_run()
    {
        await using var worker = await WorkerInProcess.StartAsync(
            "--store memory --node-id n1 --lock-name no-redis",
            $"ConnectionStrings__postgres={postgres.ConnectionString}");
        await UntilJobAsync(worker, "cache-warming", j => j.GetProperty("state").GetString() == "skipped: no database");
        await UntilJobAsync(worker, "migrations", j => j.GetProperty("state").GetString() == "done");
    }

    [Fact]
    public async Task A_worker_listens_only_after_it_has_migrated_PostgreSQL_that_is_unavailable_at_startup()
    {
        await using var server = new PostgresServer();
        await using var worker = new WorkerProcess(
            "--node-id n1 --lease-duration 3s", $"ConnectionStrings__postgres={server.ConnectionString}");
        await Wait.UntilAsync(
            () => worker.Errors.Any(line => line.Contains($"127.0.0.1:{server.Port}", StringComparison.Ordinal)),
            "the log names PostgreSQL",
            () => string.Join('\n', worker.Errors),
            WorkerProcess.StartTimeout);
        Assert.DoesNotContain(worker.Output, line => line.StartsWith("listening: ", StringComparison.Ordinal));

        await server.StartAsync();
        await worker.WaitUntilListeningAsync();

        Assert.Equal(4L, await server.QueryAsync("SELECT count(*) FROM products"));
        await Wait.UntilAsync(() => worker.BecameLeader, "the worker becomes the leader");
        Assert.DoesNotContain(worker.Errors, line => line.Contains(server.Password, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_worker_that_is_stopped_during_its_migrations_releases_the_migration_lease()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await using var blocker = new NpgsqlConnection(server.ConnectionString);
        await blocker.OpenAsync();
        await using var createTable = new NpgsqlCommand("BEGIN; CREATE TABLE products ()", blocker);
        await createTable.ExecuteNonQueryAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        await using var worker = new WorkerProcess(
            "--store redis --node-id n1 --lock-name stopped --lease-duration 60s",
            $"ConnectionStrings__redis={redis.ConnectionString}",
            $"ConnectionStrings__postgres={server.ConnectionString}");
        await Wait.UntilAsync(
            async () => await server.QueryAsync("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted") is true,
            "a migration is blocked",
            within: WorkerProcess.StartTimeout);
        const string LeaseKey = "election:{stopped.migrations}:seat";
        Assert.True(await client.GetDatabase().KeyExistsAsync(LeaseKey));

        worker.Stop();

        Assert.Equal(143, await worker.WaitForExitAsync());
        Assert.False(await client.GetDatabase().KeyExistsAsync(LeaseKey));
    }

    [Fact, AlsoTimed]
    public async Task A_worker_without_a_database_listens_while_Redis_is_unavailable_at_startup()
    {
        await using var server = new RedisServer();
        var stopwatch = Stopwatch.StartNew();
        await using var worker = await WorkerInProcess.StartAsync(
            "--node-id n1 --lease-duration 3s --lock-name outage",
            $"ConnectionStrings__redis={server.ConnectionString}");
        Assert.Equal("I am a follower and there is no leader", (await worker.GetAsync("/")).Text);
        // The start waits 3 s to check the server, which is less than the client's attempt to connect takes.
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), stopwatch.Elapsed, "The first HTTP response");
        await Wait.UntilAsync(
            async () => (await worker.GetAsync("/health")).Status == 503, "the outage has lasted one lease duration");
        var (_, healthText) = await worker.GetAsync("/health");
        Assert.Contains("; election outage: Unhealthy", healthText, StringComparison.Ordinal);
        Assert.DoesNotContain(server.Password, healthText, StringComparison.Ordinal);
        Assert.Equal(503, (await worker.GetAsync("/jobs")).Status);
        Assert.Equal(200, (await worker.GetAsync("/alive")).Status);

        await server.StartAsync();
        await worker.WaitUntilLeaderAsync();
        Assert.Equal((200, "Healthy\n"), await worker.GetAsync("/health"));
    }

    [Theory, AlsoTimed]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task A_leader_shuts_down_promptly_when_its_server_is_frozen(string store)
    {
        await using RealServer server = store == "redis" ? new RedisServer() : new PostgresServer();
        await server.StartAsync();
        await using var worker = new WorkerProcess(
            "--node-id n1 --lease-duration 60s", $"ConnectionStrings__{store}={server.ConnectionString}");
        await worker.WaitUntilListeningAsync();
        await Wait.UntilAsync(() => worker.BecameLeader, "the worker becomes the leader");
        server.Freeze();
        var stopwatch = Stopwatch.StartNew();
        worker.Stop();
        Assert.Equal(0, await worker.WaitForExitAsync());
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(6), stopwatch.Elapsed, "The shutdown");
        Assert.Contains(worker.Output, l => l.EndsWith("reason=stopped", StringComparison.Ordinal));
        Assert.DoesNotContain(worker.Errors.Concat(worker.Output), l =>
            l.Contains(server.Password, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_lease_duration_below_the_etcd_minimum_is_logged_with_its_remedy()
    {
        await using var etcd = EtcdServer.WithDefaultTiming();
        // The worker starts before etcd. It waits for the server as usual, and detects the error once it connects.
        await using var worker = new WorkerProcess(
            "--node-id n1", $"ConnectionStrings__etcd={etcd.ConnectionString}", "LEASE_DURATION=800ms");
        await worker.WaitUntilListeningAsync();
        await etcd.StartAsync();

        await Wait.UntilAsync(
            () => worker.Errors.Any(line =>
                line.Contains($"etcd 127.0.0.1:{etcd.Port} grants no lease below 2 s") &&
                line.Contains("increase the lease duration to at least 2 s, or lower etcd's --election-timeout")),
            "the log names the minimum",
            () => string.Join('\n', worker.Errors),
            TimeSpan.FromMinutes(1));
        Assert.False(worker.BecameLeader);
    }

    private Task<WorkerInProcess> StartAsync(string flags) => WorkerInProcess.StartAsync(
        flags,
        $"ConnectionStrings__redis={redis.ConnectionString}",
        $"ConnectionStrings__postgres={postgres.ConnectionString}");

    private static Task UntilJobAsync(WorkerInProcess worker, string job, Func<JsonElement, bool> condition) =>
        Wait.UntilAsync(
            async () => (await worker.GetAsync("/jobs")).Status == 200 && condition(await worker.JobAsync(job)),
            $"the state of {job}",
            within: TimeSpan.FromMinutes(1));
}
