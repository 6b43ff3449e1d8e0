using System.Diagnostics.Metrics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Jobs.Monitoring;

/// <summary>A nightly job as its operator sees it. The clock starts one hour before the job is due.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class OverdueTests : IAsyncDisposable
{
    private const string Job = "report";

    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 3, 3, 1, 0, 0, TimeSpan.Zero));
    private readonly CapturingLogger _log = new(LogLevel.Information);
    private readonly List<IHost> _hosts = [];
    private Func<CancellationToken, Task> _run = _ => Task.CompletedTask;

    private TestElection Election => field ??= new(_clock);

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        await Election.DisposeAsync();
    }

    [Fact]
    public async Task A_failing_job_is_overdue_on_a_follower_after_its_grace_period_until_it_succeeds()
    {
        _run = _ => throw new InvalidOperationException("Saving failed.", new IOException("The disk is full."));
        var (leader, follower) = (await LeadAsync(), await StartAsync());
        await AdvanceUntilAsync(leader, TimeSpan.FromHours(1), job => job.Runs == 1);
        Assert.Equal(0, Read("election.job.overdue", follower));

        await AdvanceUntilAsync(leader, TimeSpan.FromMinutes(20), job => job.Runs == 2);

        Assert.Equal(300, Read("election.job.overdue", follower));
        Assert.Equal(HealthStatus.Degraded, await CheckAsync(follower));
        var run = Assert.Single((await follower.GetJobsAsync()).Single().LastRuns);
        Assert.Equal(
            (1, "System.InvalidOperationException", "Saving failed. Cause: IOException: The disk is full."),
            (run.Retries, run.ErrorType, run.Error));

        _run = _ => Task.CompletedTask;
        await AdvanceUntilAsync(leader, TimeSpan.FromMinutes(1), job => job.LastSuccess is not null);
        Assert.Equal(0, Read("election.job.overdue", follower));
        Assert.Equal(_clock.GetUtcNow().ToUnixTimeSeconds(), Read("election.job.last_success", await StartAsync()));
        Assert.Equal(HealthStatus.Healthy, await CheckAsync(follower));
        Assert.Single(_log.Lines, line => line.Contains("ended in term") && line.Contains("done"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_becomes_overdue_while_there_is_no_leader(bool hadLeader)
    {
        var node = hadLeader ? await LeadAsync("GracePeriod=1h") : await StartAsync("GracePeriod=1h");
        if (hadLeader)
            await Election.LoseAsync(node);

        _clock.Advance(TimeSpan.FromHours(3));

        Assert.Equal(3600, Read("election.job.overdue", node));
    }

    [Theory]
    [InlineData(null, 23 * 60, 25 * 60)]
    [InlineData(120, 110, 130)]
    public async Task A_first_attempt_is_not_overdue_until_its_time_limit_or_the_next_occurrence(
        int? limit, int early, int late)
    {
        var finish = new TaskCompletionSource();
        _run = _ => finish.Task;
        var leader =
            await LeadAsync(retry: new() { TimeLimit = limit is { } minutes ? TimeSpan.FromMinutes(minutes) : null });
        await AdvanceUntilAsync(leader, TimeSpan.FromHours(1), job => job.Status == LeaderJobStatus.Running);

        _clock.Advance(TimeSpan.FromMinutes(early));
        var before = Read("election.job.overdue", leader);
        _clock.Advance(TimeSpan.FromMinutes(late - early));
        var after = Read("election.job.overdue", leader);
        finish.SetResult();

        Assert.Equal((0, (late - 15) * 60), (before, after));
    }

    [Fact]
    public async Task A_paused_job_is_not_overdue_and_its_missed_runs_do_not_count_after_a_resume()
    {
        _run = _ => throw new IOException("The disk is full.");
        var leader = await LeadAsync(retry: JobRetry.Never);
        await AdvanceUntilAsync(leader, TimeSpan.FromHours(1), job => job.Runs == 1);
        await leader.PauseJobAsync(Job);

        _clock.Advance(TimeSpan.FromHours(30));
        Assert.Equal(0, Read("election.job.overdue", leader));
        await leader.ResumeJobAsync(Job);
        await AdvanceUntilAsync(leader, TimeSpan.FromHours(1), job => job.NextRun > _clock.GetUtcNow());

        Assert.Equal(0, Read("election.job.overdue", leader));
    }

    [Theory]
    [InlineData("Enabled=false")]
    [InlineData("Schedule=manual")]
    public async Task A_disabled_or_manual_job_is_never_overdue(string setting)
    {
        var node = await StartAsync(setting);
        _clock.Advance(TimeSpan.FromDays(3));
        Assert.Equal(0, Read("election.job.overdue", node));
    }

    [Fact]
    public async Task A_warning_reports_that_the_retries_are_given_up()
    {
        _run = _ => throw new IOException("The disk is full.");
        var leader = await LeadAsync(retry: new() { MaxRetries = 1 });
        await AdvanceUntilAsync(leader, TimeSpan.FromHours(1), job => job.Runs == 1);
        await AdvanceUntilAsync(leader, TimeSpan.FromMinutes(1), job => job.Runs == 2);
        Assert.Single(_log.Lines, line => line.Contains("has failed 2 times in a row"));
    }

    [Fact]
    public async Task A_partitioned_job_reports_its_worst_partition_and_the_number_that_are_overdue()
    {
        var node = await StartAsync(add: election => election.AddPartitionedJob(
            Job,
            JobSchedule.Cron("0 2 * * *"),
            3,
            (context, _) => context.Partition!.Index == 0 ? Task.CompletedTask : throw new IOException(),
            retry: JobRetry.Never));
        foreach (var key in (string[])["0", "1", "2"])
            await Election.AssignPartitionAsync(node, Job, key);
        await UntilAsync(async () => await CountAsync(job => job?.NextRun is not null) == 3);
        _clock.Advance(TimeSpan.FromHours(1));
        await UntilAsync(async () => await CountAsync(job => job?.Runs == 1) == 3);

        _clock.Advance(TimeSpan.FromMinutes(25));

        Assert.Equal((600, 2), (Read("election.job.overdue", node), Read("election.partitions.overdue", node)));

        async Task<int> CountAsync(Func<JobState?, bool> condition)
        {
            var map = await node.GetPartitionsAsync(Job);
            return (await Task.WhenAll(map.Partitions.Select(p => map.GetJobStateAsync(p)))).Count(condition);
        }
    }

    private static double? Read(string name, Candidate node)
    {
        double? found = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) => Keep(value, tags));
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => Keep(value, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return found;

        void Keep(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            found = tags.ToArray().Any(tag => node.Id.NodeId.Equals(tag.Value)) ? value : found;
    }

    private async Task<HealthStatus> CheckAsync(Candidate node) =>
        (await _hosts.Single(host => host.GetElection("shop") == node).Services
            .GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    private async Task<Candidate> LeadAsync(string? setting = null, JobRetry? retry = null)
    {
        var node = await StartAsync(setting, retry);
        await Election.LeadAsync(node);
        await AdvanceUntilAsync(node, TimeSpan.Zero, job => job.NextRun is not null);
        return node;
    }

    private async Task<Candidate> StartAsync(
        string? setting = null, JobRetry? retry = null, Action<ElectionBuilder>? add = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        builder.Configuration.AddCommandLine(setting is null ? [] : [$"AspireElection:Jobs:{Job}:{setting}"]);
        add ??= election => election.AddLeaderJob(Job, JobSchedule.Cron("0 2 * * *"), (_, token) => _run(token), retry);
        add(builder.AddElection("shop", options => options.NodeId = $"{Guid.NewGuid():N}").UseStore(Election));
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
        return _hosts[^1].GetElection("shop");
    }

    private Task AdvanceUntilAsync(Candidate node, TimeSpan time, Func<JobState, bool> condition)
    {
        _clock.Advance(time);
        return UntilAsync(async () => condition((await node.GetJobsAsync()).Single()));
    }

    private Task UntilAsync(Func<Task<bool>> condition) => Wait.UntilAsync(
        condition, "the job has the expected state", () => string.Join('\n', _log.Lines), TimeSpan.FromSeconds(30));
}
