using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests the delays before a hosted service restarts, and the health check meanwhile.</summary>
public sealed class ServiceRestartTests : SimulatedHostTests
{
    private readonly List<double> _delays = [];
    private long? _failedAt;

    [Fact]
    public void The_delay_starts_over_after_a_run_that_lasted_much_longer() =>
        AssertDelays([0, 12, 0, 0, 45, 5, 15], null, [1, 1, 2, 4, 1, 2, 4]);

    [Fact]
    public void A_run_of_one_minute_ends_even_the_longest_backoff() =>
        AssertDelays([0, 0, 0, 0, 0, 0, 61], null, [1, 2, 4, 8, 16, 32, 1]);

    [Fact]
    public void A_retry_policy_sets_the_delays_and_their_number() => AssertDelays(
        [0, 0, 0, 0, 0],
        new JobRetry { InitialDelay = TimeSpan.FromSeconds(5), MaxDelay = TimeSpan.FromSeconds(8), MaxRetries = 3 },
        [5, 8, 8]);

    [Fact]
    public void A_partitioned_service_uses_the_policy_of_its_options() => Run(async () =>
    {
        await using var replica = await new Replica("a", Store, election =>
        {
            election.Services.AddSingleton<Func<CancellationToken, Task>>(Fail([0, 0, 61]));
            election.AddPartitionedService<Consumer>(
                1, options => options.Retry = new() { InitialDelay = TimeSpan.FromSeconds(3) });
        }).StartAsync();

        await World.DelayAsync(TimeSpan.FromMinutes(2));

        Assert.Equal([3, 6, 3], _delays);
    });

    [Theory]
    [InlineData(false, "a TimeLimit")]
    [InlineData(true, "FinishOnHandover")]
    public void A_job_option_for_a_service_fails_host_startup(bool finishes, string option) => Run(async () =>
    {
        var retry = new JobRetry { TimeLimit = finishes ? null : TimeSpan.FromHours(1), FinishOnHandover = finishes };
        await using var replica = new Replica("a", Store, e => e.AddHostedService(_ => new Consumer(Fail([])), retry));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains($"the service 'Consumer' has {option}", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void The_leader_is_degraded_while_a_service_cannot_start() => Run(async () =>
    {
        var isBroken = true;
        await using var replica = await new Replica("a", Store, election => election.AddHostedService(_ =>
            isBroken ? throw new InvalidOperationException("The bus was disposed.") : new Consumer(Fail([]))))
            .LeadAsync();
        var health = replica.Host.Services.GetRequiredService<HealthCheckService>();
        await World.DelayAsync(TimeSpan.FromSeconds(10));

        var whileBroken = await CheckAsync();
        replica.Node.Standby = true;
        await Poll.UntilAsync(() => !replica.Node.IsLeader, "the node resigns");
        var asFollower = await CheckAsync();
        (isBroken, replica.Node.Standby) = (false, false);
        await World.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(
            (HealthStatus.Degraded, "The service 'Consumer' is not running: The bus was disposed."), whileBroken);
        Assert.Equal([HealthStatus.Healthy, HealthStatus.Healthy], [asFollower.Status, (await CheckAsync()).Status]);

        async Task<(HealthStatus Status, string?)> CheckAsync() =>
            (await health.CheckHealthAsync()).Entries["election shop jobs"] is var entry
                ? (entry.Status, entry.Description)
                : default;
    });

    [Fact]
    public void The_leader_is_degraded_while_an_earlier_instance_keeps_a_service_from_starting() => Run(async () =>
    {
        var end = new TaskCompletionSource();
        await using var replica =
            await new Replica("a", Store, election => election.AddHostedService(_ => new Consumer(_ => end.Task)))
                .LeadAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(1));

        await replica.Node.ResignAsync();
        await World.DelayAsync(TimeSpan.FromMinutes(2));
        var report = await replica.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        end.SetResult();

        Assert.Contains(
            "an earlier instance", report.Entries["election shop jobs"].Description, StringComparison.Ordinal);
    });

    private void AssertDelays(int[] runSeconds, JobRetry? retry, double[] expected) => Run(async () =>
    {
        var work = Fail(runSeconds);
        await using var replica = await new Replica("a", Store, election =>
            election.AddHostedService(_ => new Consumer(work), retry ?? JobRetry.Default)).LeadAsync();

        await World.DelayAsync(TimeSpan.FromMinutes(4));

        Assert.Equal(expected, _delays);
    });

    /// <summary>Creates work whose runs fail after the given times, and that then keeps running.</summary>
    private Func<CancellationToken, Task> Fail(int[] runSeconds)
    {
        var runs = new Queue<int>(runSeconds);
        return async stopping =>
        {
            if (_failedAt is { } failedAt)
                _delays.Add(Math.Round(World.Clock.GetElapsedTime(failedAt).TotalSeconds));
            var duration = runs.TryDequeue(out var seconds) ? TimeSpan.FromSeconds(seconds) : Timeout.InfiniteTimeSpan;
            await Task.Delay(duration, World.Clock, stopping);
            _failedAt = World.Clock.GetTimestamp();
            throw new IOException("The connection was reset.");
        };
    }

    private sealed class Consumer(Func<CancellationToken, Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(stoppingToken);
    }
}
