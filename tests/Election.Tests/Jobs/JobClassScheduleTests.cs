using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests when the schedule of a job class is read, and that no instance stays alive for it.</summary>
public sealed class JobClassScheduleTests : SimulatedHostTests
{
    private static readonly TimeSpan SeveralReads = TimeSpan.FromSeconds(20);
    private static readonly JobSchedule Yearly = JobSchedule.Cron("0 3 1 7 *");
    private static readonly JobSchedule Hourly = JobSchedule.Every(TimeSpan.FromHours(1));

    private readonly Probe _probe = new();
    private bool _isSingleton;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_job_that_is_not_running_has_no_instance_and_creates_none(bool isPartitioned) => Run(async () =>
    {
        await using var replica = await LeadAsync(isPartitioned);
        await replica.Node.RunJobAsync("job");
        await World.DelayAsync(SeveralReads);
        var created = _probe.Created;

        await World.DelayAsync(SeveralReads);

        Assert.Equal((1, created), (_probe.Runs, _probe.Created));
        Assert.Equal((0, 0), (_probe.LiveJobs, _probe.LiveScopes));
    });

    [Fact]
    public void A_term_is_planned_with_the_current_schedule() => Run(async () =>
    {
        await using var replica = await LeadAsync();
        _probe.InConstructor = () => Hourly;

        await replica.Node.ResignAsync();
        await World.DelayAsync(SeveralReads);

        Assert.Equal(1, _probe.Runs);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_schedule_of_a_singleton_changes_between_runs(bool isPartitioned) => Run(async () =>
    {
        _isSingleton = true;
        await using var replica = await LeadAsync(isPartitioned);

        _probe.InProperty = () => Hourly;
        await World.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal((1, 1), (_probe.Runs, _probe.Created));
    });

    [Fact]
    public void A_property_that_throws_is_read_again_after_growing_delays() => Run(async () =>
    {
        await using var replica = await LeadAsync();
        var created = _probe.Created;

        _probe.InProperty = () => JobSchedule.Cron("typo");
        replica.Reload();
        await World.DelayAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("0 3 1 7 * UTC", await ReadScheduleAsync(replica));
        Assert.InRange(_probe.Created - created, 2, 10);
        Assert.Single(replica.Log, line => line.Contains("could not be read", StringComparison.Ordinal));

        _probe.InProperty = () => JobSchedule.Cron("0 4 1 7 *");
        await World.DelayAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("0 4 1 7 * UTC", await ReadScheduleAsync(replica));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_schedule_that_the_constructor_reads_changes_after_a_reload(bool isPartitioned) => Run(async () =>
    {
        await using var replica = await LeadAsync(isPartitioned);

        _probe.InConstructor = () => Hourly;
        replica.Reload();
        await World.DelayAsync(SeveralReads);
        var created = _probe.Created;
        await World.DelayAsync(SeveralReads);

        Assert.Equal((1, created, 0), (_probe.Runs, _probe.Created, _probe.LiveJobs));
    });

    [Fact]
    public void Options_that_are_reset_just_after_the_reload_was_noticed_still_apply() => Run(async () =>
    {
        await using var replica = await LeadAsync();
        _probe.InConstructor = () =>
        {
            _probe.InConstructor = () => JobSchedule.Cron("0 4 1 7 *");
            return Yearly;
        };

        replica.Reload();

        Assert.Equal("0 4 1 7 * UTC", await ReadScheduleAsync(replica));
    });

    [Fact]
    public void A_schedule_that_the_constructor_reads_changes_after_a_run_which_has_the_only_instance() =>
        Run(async () =>
        {
            await using var replica = await LeadAsync();
            _probe.InConstructor = () => JobSchedule.Cron("0 4 1 7 *");

            await replica.Node.RunJobAsync("job");

            Assert.Equal("0 4 1 7 * UTC", await ReadScheduleAsync(replica));
            Assert.Equal((1, 1), (_probe.Runs, _probe.LiveJobsAtRun));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_version_that_differs_in_each_instance_or_read_runs_once_and_leaks_nothing(bool isInProperty) =>
        Run(async () =>
        {
            var version = 0;
            _probe.InConstructor = () => JobSchedule.Once($"v{version++}");
            _probe.InProperty = isInProperty ? _probe.InConstructor : null;
            await using var replica = await LeadAsync();
            var created = _probe.Created;

            await World.DelayAsync(SeveralReads);

            Assert.Equal((1, created), (_probe.Runs, _probe.Created));
        });

    [Fact]
    public void A_constructor_that_throws_after_a_reload_keeps_the_schedule_until_it_succeeds() => Run(async () =>
    {
        await using var replica = await LeadAsync();

        _probe.InConstructor = () => JobSchedule.Cron("typo");
        replica.Reload();
        Assert.Equal("0 3 1 7 * UTC", await ReadScheduleAsync(replica));
        Assert.Single(replica.Log, line => line.Contains("could not be read", StringComparison.Ordinal));
        Assert.Equal(0, _probe.LiveScopes);

        _probe.InConstructor = () => JobSchedule.Cron("0 4 1 7 *");
        Assert.Equal("0 4 1 7 * UTC", await ReadScheduleAsync(replica));
    });

    private async Task<string?> ReadScheduleAsync(Replica replica)
    {
        await World.DelayAsync(SeveralReads);
        return Assert.Single(await replica.Node.GetJobsAsync()).Schedule;
    }

    private async Task<Replica> LeadAsync(bool isPartitioned = false)
    {
        var replica = await Create("leader", isPartitioned).LeadAsync();
        await World.DelayAsync(SeveralReads);
        return replica;
    }

    private Replica Create(string node, bool isPartitioned = false)
    {
        return new(node, Store, Add, options => options.LeaseDuration = Replica.DefaultLeaseDuration);

        void Add(ElectionBuilder election)
        {
            election.Services.AddSingleton<IConfiguration>(ConfiguredReplica.Of());
            election.Services.AddSingleton(_probe).AddScoped<Work>();
            if (_isSingleton)
                election.Services.AddSingleton(_ => new Job(new Work(_probe)));

            _ = isPartitioned ? election.AddPartitionedJob<Job>(1) : election.AddLeaderJob<Job>();
        }
    }

    private sealed class Probe
    {
        public Func<JobSchedule> InConstructor { get; set; } = () => Yearly;

        public Func<JobSchedule>? InProperty { get; set; }

        public int Created { get; set; }

        public int LiveJobs { get; set; }

        public int LiveScopes { get; set; }

        public int LiveJobsAtRun { get; set; }

        public int Runs { get; set; }
    }

    private sealed class Work : IDisposable
    {
        public Work(Probe probe)
        {
            Probe = probe;
            Probe.LiveScopes++;
        }

        public Probe Probe { get; }

        public void Dispose() => Probe.LiveScopes--;
    }

    private sealed class Job : ILeaderJob, IDisposable
    {
        private readonly Probe _probe;
        private readonly JobSchedule _schedule;

        public Job(Work work)
        {
            _probe = work.Probe;
            _schedule = _probe.InConstructor();
            _probe.Created++;
            _probe.LiveJobs++;
        }

        public string Name => "job";

        public JobSchedule Schedule => _probe.InProperty?.Invoke() ?? _schedule;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            _probe.Runs++;
            _probe.LiveJobsAtRun = _probe.LiveJobs;
            return Task.FromResult(JobOutcome.Done);
        }

        public void Dispose() => _probe.LiveJobs--;
    }
}
