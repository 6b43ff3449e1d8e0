using System.Collections.Concurrent;
using System.Reflection;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Partitions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Testing;

/// <summary>Tests billing as an application's test would: it asserts right after each call, and never polls.</summary>
public sealed class TestElectionAdvanceTests
{
    private static readonly DateTimeOffset Noon = new(2027, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly JobSchedule Nightly = JobSchedule.Cron("0 2 * * *");

    private readonly Cluster _cluster = new();
    private readonly FakeTimeProvider _clock = new(Noon);
    private readonly List<PartitionKey> _tenants = [new("north", Noon)];
    private readonly ConcurrentQueue<(string Key, DateTimeOffset Occurrence, DateTimeOffset At)> _bills = new();
    private readonly List<FailedRun> _reports = [];
    private Func<IEnumerable<PartitionKey>>? _source;
    private Func<JobContext, Task> _work = _ => Task.Delay(TimeSpan.FromSeconds(3), Simulation.Poll.Clock);
    private TestElection _test = null!;
    private ILeaderElection _node = null!;

    [Fact]
    public void Each_night_runs_at_its_time_for_the_leader_and_in_each_tenants_zone() => _cluster.Run(async () =>
    {
        _tenants.Add(new("tokyo", Noon) { TimeZone = "Asia/Tokyo" });
        await LeadAsync(election => election.AddLeaderJob("report", Nightly, BillAsync));

        await AdvanceAsync(days: 3);

        Assert.All(["", "north", "tokyo"], key => Assert.Equal([2, 3, 4], DaysOf(key)));
        Assert.All(_bills, bill => Assert.Equal((bill.Occurrence, 2), (bill.At, bill.Occurrence.Hour)));
        Assert.Equal(Noon.AddDays(3), _clock.GetUtcNow());
    });

    [Fact]
    public void A_run_that_is_due_at_the_end_has_ended_and_none_starts_earlier() => _cluster.Run(async () =>
    {
        await LeadAsync();

        await _test.AdvanceAsync(TimeSpan.FromHours(14) - TimeSpan.FromTicks(1));
        Assert.Empty(_bills);
        await _test.AdvanceAsync(TimeSpan.FromTicks(1));

        Assert.Equal([2], DaysOf("north"));
    });

    [Fact]
    public void A_tenant_that_joins_during_an_outage_gets_its_nights() => _cluster.Run(async () =>
    {
        await LeadAsync();
        await _test.LoseAsync(_node);
        await AdvanceAsync(days: 3);
        Assert.Empty(_bills);

        _tenants.Add(new("south", Noon.AddDays(1)));
        await _test.LeadAsync(_node);
        await AdvanceAsync(days: 0);

        Assert.Equal([2, 3, 4], DaysOf("north"));
        Assert.Equal([3, 4], DaysOf("south"));
    });

    [Fact]
    public void The_time_after_the_leaders_host_has_stopped_is_an_outage() => _cluster.Run(async () =>
    {
        var first = await LeadAsync();
        await first.Host.StopAsync();
        await AdvanceAsync(days: 2);

        _tenants.Add(new("south", Noon));
        await _test.LeadAsync((await _cluster.StartAsync("b", AddInvoices)).Node);
        await AdvanceAsync(days: 0);

        Assert.All(["north", "south"], key => Assert.Equal([2, 3], DaysOf(key)));
    });

    [Fact]
    public void The_earlier_nights_of_a_late_tenant_are_listed_and_reported() => _cluster.Run(async () =>
    {
        await LeadAsync();
        await AdvanceAsync(days: 2);

        _tenants.Add(new("late", Noon));
        await AdvanceAsync(days: 1);

        Assert.Equal([4], DaysOf("late"));
        Assert.Equal([2, 3], await UnfinishedDaysAsync("late"));
        Assert.Equal("late", Assert.Single(_reports).Key);
    });

    [Fact]
    public void A_key_without_times_that_is_added_after_the_test_moved_the_clock_has_missed_nothing() =>
        _cluster.Run(async () =>
        {
            await LeadAsync();
            _clock.Advance(TimeSpan.FromDays(3));

            _tenants.Add(new("south"));
            await AdvanceAsync(days: 1);

            Assert.Equal([5], DaysOf("south"));
            Assert.Empty(await UnfinishedDaysAsync("south"));
        });

    [Fact]
    public void A_paused_tenant_gets_its_nights_when_the_pause_ends() => _cluster.Run(async () =>
    {
        await LeadAsync();
        _tenants[0] = _tenants[0] with { IsPaused = true };
        await AdvanceAsync(days: 3);
        Assert.Empty(_bills);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _test.RunJobAsync(_node, "invoices"));

        _tenants[0] = _tenants[0] with { IsPaused = false };
        await AdvanceAsync(days: 0);

        Assert.Equal([2, 3, 4], DaysOf("north"));
        Assert.Contains("is paused", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_removed_tenant_keeps_its_failed_night_and_runs_it_when_it_returns() => _cluster.Run(async () =>
    {
        _work = _ => throw new IOException("No route.");
        await LeadAsync();
        await _test.AdvanceAsync(TimeSpan.FromHours(14));

        _work = _ => Task.CompletedTask;
        _source = () => [];
        await _test.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Empty(_bills);
        Assert.Equal([2], await UnfinishedDaysAsync("north"));

        _source = null;
        await AdvanceAsync(days: 1);
        Assert.Equal([2, 3], DaysOf("north"));
    });

    [Fact]
    public void A_key_source_that_reads_the_clock_is_called_before_each_night() => _cluster.Run(async () =>
    {
        _source = () => _clock.GetUtcNow().Day is 3 or 4 ? [new("trial")] : [];
        await LeadAsync();

        await AdvanceAsync(days: 6);

        Assert.Equal([3, 4], DaysOf("trial"));
    });

    [Fact]
    public void A_failing_key_source_is_logged_once_and_a_tenant_that_joined_meanwhile_catches_up() =>
        _cluster.Run(async () =>
        {
            var replica = await LeadAsync();
            _source = () => throw new IOException("No database.");
            await AdvanceAsync(days: 2);

            _source = () => [.. _tenants, new("south", Noon)];
            await AdvanceAsync(days: 0);

            Assert.All(["north", "south"], key => Assert.Equal([2, 3], DaysOf(key)));
            Assert.Single(replica.Log, line => line.Contains("key source of", StringComparison.Ordinal));
        });

    [Fact]
    public void Retries_come_due_and_a_tenant_that_keeps_failing_does_not_stop_the_clock() => _cluster.Run(async () =>
    {
        _tenants.Add(new("broken", Noon));
        _work = context => context is { Attempt: < 3 } or { Partition.Key: "broken" }
            ? throw new IOException("No route.")
            : Task.CompletedTask;
        await LeadAsync();

        await AdvanceAsync(days: 2);

        Assert.Equal([2, 3], DaysOf("north"));
        Assert.All(_bills, bill => Assert.InRange(bill.At - bill.Occurrence, default, TimeSpan.FromMinutes(5)));
        Assert.Equal([2, 3], await UnfinishedDaysAsync("broken"));
    });

    [Fact]
    public void Runs_that_wait_for_the_fake_clock_end_in_their_night() => _cluster.Run(async () =>
    {
        _tenants.AddRange(Enumerable.Range(0, 20).Select(number => new PartitionKey($"t{number}", Noon)));
        _work = _ => Task.Delay(TimeSpan.FromMinutes(10), _clock);
        await LeadAsync();

        await AdvanceAsync(days: 3);

        Assert.All(_tenants, tenant => Assert.Equal([2, 3, 4], DaysOf(tenant.Key)));
        Assert.All(_bills, bill => Assert.InRange((bill.At - bill.Occurrence).TotalMinutes, 10, 30));
    });

    [Fact]
    public void A_run_that_the_test_blocks_stays_in_progress_while_other_tenants_run() => _cluster.Run(async () =>
    {
        var blocked = new TaskCompletionSource();
        _tenants.Add(new("blocked", Noon));
        _work = context => context.Partition!.Key == "blocked" ? blocked.Task : Task.CompletedTask;
        await LeadAsync();

        await AdvanceAsync(days: 2);
        Assert.Equal([2, 3], DaysOf("north"));
        Assert.Empty(DaysOf("blocked"));

        blocked.SetResult();
        await AdvanceAsync(days: 0);
        Assert.Equal([2, 3], DaysOf("blocked"));
    });

    [Fact]
    public void Tenants_run_after_a_run_once_job_that_takes_days() => _cluster.Run(async () =>
    {
        await LeadAsync(election => election.AddLeaderJob(
            "import", JobSchedule.Once("1"), (_, token) => Task.Delay(TimeSpan.FromDays(2), _clock, token)));

        await AdvanceAsync(days: 2);

        Assert.Equal([2, 3], DaysOf("north"));
    });

    [Fact]
    public void A_command_and_a_job_that_a_run_requests_take_effect_within_the_call() => _cluster.Run(async () =>
    {
        await LeadAsync(election => election
            .AddLeaderJob("close", Nightly, (_, token) => _node.RunJobAsync("export", token))
            .AddLeaderJob("export", JobSchedule.Manual, BillAsync));
        await _node.PauseJobAsync("invoices");

        await _test.AdvanceAsync(TimeSpan.FromHours(14));

        Assert.Equal("", Assert.Single(_bills).Key);
    });

    [Fact]
    public void A_periodic_job_with_a_fixed_count_runs_once_per_period() => _cluster.Run(async () =>
    {
        _source = () => [];
        await LeadAsync(election =>
            election.AddPartitionedJob("sync", JobSchedule.Every(TimeSpan.FromHours(1)), 2, BillAsync));

        await _test.AdvanceAsync(TimeSpan.FromHours(5));
        _bills.Clear();
        await _test.AdvanceAsync(TimeSpan.FromHours(5));

        Assert.Equal([5, 5], _bills.CountBy(bill => bill.Key).Select(key => key.Value));
    });

    [Fact]
    public void A_partition_that_the_test_has_assigned_runs_without_a_leader() => _cluster.Run(async () =>
    {
        _test = _cluster.UseTestElection(_clock);
        _node = (await _cluster.StartAsync("a", AddInvoices)).Node;
        await _test.AssignPartitionAsync(_node, "invoices", "chosen");

        await AdvanceAsync(days: 2);

        Assert.Equal([("chosen", 2), ("chosen", 3)], _bills.Select(bill => (bill.Key, bill.Occurrence.Day)));
    });

    [Fact]
    public async Task A_real_clock_an_invalid_duration_and_a_substitute_for_a_node_are_refused()
    {
        await using var real = new TestElection();
        await using var fake = new TestElection(_clock);

        var noClock = await Assert.ThrowsAsync<InvalidOperationException>(() => real.AdvanceAsync(TimeSpan.Zero));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => fake.AdvanceAsync(TimeSpan.FromTicks(-1)));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => fake.AdvanceAsync(TimeSpan.MaxValue));
        await Assert.ThrowsAsync<ArgumentException>(
            "node", () => fake.LeadAsync(DispatchProxy.Create<ILeaderElection, Substitute>()));

        Assert.Contains("FakeTimeProvider", noClock.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Suite(TestSuite.Slow)]
    public async Task A_month_of_a_hundred_tenants_is_billed_on_time_with_real_threads()
    {
        string[] zones = ["Asia/Tokyo", "Europe/Berlin", "Asia/Kolkata", "UTC"];
        _source = () => Enumerable.Range(0, 100).Select(n => new PartitionKey($"t{n}") { TimeZone = zones[n % 4] });
        _work = async _ => await Task.Yield();
        await using var test = new TestElection(_clock);
        await using var replica = await new Replica("a", test, AddInvoices).StartAsync();
        await test.LeadAsync(replica.Node);

        await test.AdvanceAsync(TimeSpan.FromDays(30));

        Assert.Equal(3000, _bills.Count);
        Assert.Equal(3000, _bills.DistinctBy(bill => (bill.Key, bill.Occurrence.Date)).Count());
        Assert.All(_bills, bill => Assert.Equal(bill.Occurrence, bill.At));
    }

    private async Task<Replica> LeadAsync(Action<ElectionBuilder>? add = null)
    {
        _test = _cluster.UseTestElection(_clock);
        var replica = await _cluster.StartAsync("a", AddInvoices + add);
        _node = replica.Host.Services.GetRequiredService<ILeaderElection>();
        await _test.LeadAsync(_node);
        return replica;
    }

    private void AddInvoices(ElectionBuilder election) => election
        .AddPartitionedJob(
            "invoices",
            Nightly.RunEveryOccurrence(),
            (_, _) => Task.FromResult(_source?.Invoke() ?? _tenants),
            BillAsync)
        .OnJobFailed(async (run, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Simulation.Poll.Clock, token);
            _reports.Add(run);
        });

    private async Task BillAsync(JobContext context, CancellationToken token)
    {
        await _work(context);
        _bills.Enqueue((context.Partition?.Key ?? "", context.Occurrence, _clock.GetUtcNow()));
    }

    private Task AdvanceAsync(int days) => _test.AdvanceAsync(TimeSpan.FromDays(days));

    private List<int> DaysOf(string key) =>
        [.. _bills.Where(bill => bill.Key == key).Select(bill => bill.Occurrence.Day).Order()];

    private async Task<List<int>> UnfinishedDaysAsync(string key) => await _node
        .GetUnfinishedRunsAsync("invoices", new() { Key = key })
        .Select(run => run.ScheduledTime.Day)
        .Order()
        .ToListAsync();

#pragma warning disable CA1812, CA1852 // The runtime derives the proxy from this class.
    internal class Substitute : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => null;
    }
#pragma warning restore CA1812, CA1852
}
