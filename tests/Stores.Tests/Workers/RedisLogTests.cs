using System.Collections.Concurrent;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Workers;

/// <summary>Tests that a worker's log explains a problem with Redis without the errors of the client.</summary>
public sealed class RedisLogTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task A_stopped_Redis_is_named_by_the_election_and_the_client_logs_nothing(string store)
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        await using var worker = await WorkerInProcess.StartLeaderAsync(
            $"--store {store} --node-id n1 --lock-name stopped-{store}",
            $"ConnectionStrings__redis={redis.ConnectionString}",
            $"ConnectionStrings__postgres={postgres.ConnectionString}");
        using var log = new LogsByCategory();
        worker.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);

        await redis.StopAsync();

        await Wait.UntilAsync(
            () => log.Of("AspireElection").Any(line =>
                line.Contains($"redis 127.0.0.1:{redis.Port} did not respond", StringComparison.Ordinal)),
            "the log names Redis",
            () => string.Join('\n', log.Of("")),
            Timeout);
        Assert.Empty(log.Of("StackExchange.Redis"));
    }

    [Theory]
    [InlineData("redis", "refused the password")]
    [InlineData("postgres", "Authentication required")]
    public async Task A_wrong_password_is_named_without_the_errors_of_the_client(string store, string expected)
    {
        const string Mistyped = "mistyped-secret";
        await using var redis = new RedisServer();
        await redis.StartAsync();

        await using var worker = new WorkerProcess(
            $"--store {store} --node-id n1 --lock-name password-{store}",
            // The console has separate levels. Without them, it shows what an exporter would receive.
            "Logging__Console__LogLevel__Default=",
            "Logging__Console__LogLevel__StackExchange.Redis=",
            $"ConnectionStrings__redis=127.0.0.1:{redis.Port},password={Mistyped}",
            $"ConnectionStrings__postgres={postgres.ConnectionString}");

        await Wait.UntilAsync(
            () => worker.Errors.Any(line => line.Contains(expected, StringComparison.Ordinal)),
            "the log names the cause",
            () => string.Join('\n', worker.Errors),
            Timeout);
        Assert.DoesNotContain(worker.Errors, line => line.Contains(Mistyped, StringComparison.Ordinal));
        Assert.DoesNotContain(worker.Errors, line => line.Contains(": StackExchange.Redis.", StringComparison.Ordinal));
    }

    /// <summary>Receives what an exporter would, because the console's levels do not apply to it.</summary>
    private sealed class LogsByCategory : ILoggerProvider
    {
        private readonly ConcurrentDictionary<string, CapturingLogger> _loggers = [];

        public IEnumerable<string> Of(string prefix) => _loggers
            .Where(logger => logger.Key.StartsWith(prefix, StringComparison.Ordinal))
            .SelectMany(logger => logger.Value.Lines);

        public ILogger CreateLogger(string categoryName) => _loggers.GetOrAdd(categoryName, _ => new CapturingLogger());

        public void Dispose()
        {
            // The loggers hold only text.
        }
    }
}
