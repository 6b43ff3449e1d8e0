using System.Text.Json;
using System.Text.Json.Nodes;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>
/// Tests that no reader derives a backlog from stale keys. The previous release does that for a plan without one.
/// </summary>
public sealed class StoredBacklogTests
{
    private const string StateKey = JobState.KeyPrefix + Name;
    private const string CopyKey = StateKey + BacklogCopy.KeySuffix;

    [Fact]
    public void A_cron_plan_stores_an_empty_backlog_and_no_copy() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster);
        await job.StartAsync();
        await job.UntilAsync(0.5);
        Assert.Equal("{}", await ReadBacklogAsync(cluster));

        await job.OutageUntilAsync(3.5);
        await job.Node.DismissUnfinishedRunsAsync(Name, RunFilter.All);
        await cluster.DelayAsync(10);

        Assert.Equal("{}", await ReadBacklogAsync(cluster));
        Assert.DoesNotContain(CopyKey, await cluster.ReadLedgerAsync());
    });

    [Fact]
    public void A_plan_that_never_had_a_cron_schedule_stores_no_backlog() => Deployment.Run(async cluster =>
    {
        await cluster.StartAsync(AddManualJob);
        await cluster.DelayAsync(10);

        Assert.Null(await ReadBacklogAsync(cluster));
    });

    [Fact]
    public void Dismissed_runs_stay_dismissed_if_the_list_is_stale_and_the_job_loses_its_cron_schedule() =>
        Deployment.Run(async cluster =>
        {
            var job = await MissAsync(cluster);
            await cluster.StopAsync(cluster.Replicas[0]);
            var store = Refuse(cluster, StateKey + UnfinishedList.KeySuffix);
            await cluster.StartAsync(job.Add, store: store);
            await job.Node.DismissUnfinishedRunsAsync(Name, RunFilter.All);
            await cluster.DelayAsync(10);

            await cluster.StopAsync(cluster.Replicas[0]);
            await cluster.StartAsync(AddManualJob, store: store);
            await cluster.DelayAsync(10);

            Assert.Equal("{}", await ReadBacklogAsync(cluster));
            Assert.Empty(await job.UnfinishedAsync());
        });

    [Fact]
    public void A_lost_plan_repeats_no_occurrence_that_a_stale_copy_shows_as_owed() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true };
        await job.StartAsync();
        await job.OutageUntilAsync(30.5);
        var owed = OccurrenceRange.Between(JobSchedule.Cron($"{job[0].Minute} * * * *"), job[0], job[30])!;
        await StopAndWriteAsync(cluster, (CopyKey, ToCopy((Backlog.None with { OwedSince = job[-1] }).Owe(owed))));
        await job.StartAsync();
        await cluster.DelayAsync(10);

        await StopAndWriteAsync(cluster, (StateKey, "corrupt"));
        await job.StartAsync();
        await job.Node.RunJobAsync(Name);
        await cluster.DelayAsync(120);

        Assert.Equal(Nights(0, 29), job.BillsOf().Where(night => night < 30).Order());
        Assert.Empty(await job.UnfinishedAsync());
    });

    [Fact]
    public void A_copy_is_kept_until_a_term_finds_its_backlog_in_the_plan() => Deployment.Run(async cluster =>
    {
        var job = await MissAsync(cluster);
        var state = JobState.FromJson((await cluster.ReadLedgerAsync())[StateKey])!;
        var withoutBacklog = state with { Plan = state.Plan! with { Backlog = null } };
        await StopAndWriteAsync(cluster, (CopyKey, ToCopy(state.Plan.Backlog!)), (StateKey, withoutBacklog.ToJson()));

        await cluster.StartAsync(job.Add, store: Refuse(cluster, StateKey));
        await cluster.DelayAsync(10);
        Assert.NotNull(BacklogCopy.FromJson((await cluster.ReadLedgerAsync())[CopyKey]));

        await job.RollAsync();
        await job.RollAsync();
        Assert.Equal(BacklogCopy.Cleared, (await cluster.ReadLedgerAsync())[CopyKey]);
        Assert.Equal(Nights(0, 29), await job.UnfinishedAsync());
    });

    private static void AddManualJob(ElectionBuilder election) =>
        election.AddLeaderJob(Name, JobSchedule.Manual, (_, _) => Task.CompletedTask);

    private static async Task<Tenants> MissAsync(Deployment cluster)
    {
        var job = new Tenants(cluster);
        await job.StartAsync();
        await job.OutageUntilAsync(30.5);
        Assert.Equal(Nights(0, 29), await job.UnfinishedAsync());
        return job;
    }

    private static InterceptedStore Refuse(Deployment cluster, string refusedKey) => new(cluster.Store)
    {
        OnWriteEntry = (key, _) =>
        {
            if (key == refusedKey)
                throw new StoreUnavailableException("The write has timed out.");
        },
    };

    private static string ToCopy(Backlog backlog) => JsonSerializer.Serialize(
        new BacklogCopy(Term: 1, backlog, backlog.ListLatest(UnfinishedRun.Kept).Count),
        RunRecordsJson.Default.BacklogCopy);

    /// <summary>Stops the only replica, and changes the ledger with its term, which is still the newest.</summary>
    private static async Task StopAndWriteAsync(Deployment cluster, params (string Key, string Value)[] entries)
    {
        var term = cluster.Replicas[0].Node.Leadership!.Term;
        await cluster.StopAsync(cluster.Replicas[0]);
        foreach (var (key, value) in entries)
            await cluster.Store.WriteAsync(term, key, value, default);
    }

    private static async Task<string?> ReadBacklogAsync(Deployment cluster) =>
        JsonNode.Parse((await cluster.ReadLedgerAsync())[StateKey])!["plan"]!["backlog"]?.ToJsonString();
}
