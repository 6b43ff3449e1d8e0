using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using Billing = AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests what the planning node stores about each key, and for how long.</summary>
public sealed class KeyPlanTests
{
    private readonly TaskCompletionSource _imported = new();
    private Deployment _cluster = null!;
    private Billing _job = null!;
    private InterceptedStore _store = null!;

    private string PlanElection => PartitionElections.Plan(PrefixOf(_cluster.Replicas[^1]));

    [Fact]
    public void A_tenant_that_waits_hours_for_a_run_once_job_loses_no_night_and_costs_few_reads() => Run(async () =>
    {
        var reads = 0;
        var replica = await StartAsync(AddImport);
        var record = PartitionElections.Partition(PrefixOf(replica), "north", isIndex: false);
        _store.OnRead = election => reads += election == record ? 1 : 0;

        await _job.UntilAsync(2.5);
        Assert.InRange(reads, 20, 40);
        _imported.SetResult();
        await _job.UntilAsync(2.7);
        Assert.Null((await ReadListingAsync("north")).AbsentAt);
        var settled = reads;
        await _job.UntilAsync(2.9);

        Assert.Equal([0, 1, 2], _job.BillsOf("north"));
        Assert.Equal(settled, reads);
    });

    [Fact]
    public void A_tenant_that_is_removed_before_its_first_record_keeps_its_nights_listed() => Run(async () =>
    {
        await StartAsync(AddImport);
        await _job.UntilAsync(1.5);

        _job.Keys.Clear();
        await _job.UntilAsync(2.5);
        _imported.SetResult();
        await _job.UntilAsync(2.7);

        Assert.Empty(_job.Bills);
        Assert.Equal([0, 1], (await _job.UnfinishedAsync("north")).Order());
        Assert.False((await ReadLedgerAsync()).Removed["north"].HasTimes);
    });

    [Fact]
    public void A_tenant_that_changes_leaves_and_returns_before_its_first_record_gets_every_night() => Run(async () =>
    {
        _job.Keys[0] = new("north", _job[0]);
        await StartAsync(AddImport);
        await _job.UntilAsync(0.5);
        _job.Keys[0] = new("north", _job[0], _job[9]);
        await _job.UntilAsync(1.2);

        _job.Keys.Clear();
        await _job.UntilAsync(1.4);
        _job.Keys.Add(new("north", _job[0]));
        await _job.UntilAsync(2.5);
        _imported.SetResult();
        await _job.UntilAsync(2.7);

        Assert.Equal([0, 1, 2], _job.BillsOf("north"));
    });

    [Fact]
    public void A_change_of_times_has_the_last_call_with_the_old_ones_as_its_absence() => Run(async () =>
    {
        await StartAsync();
        await _job.UntilAsync(0.5);
        List<DateTimeOffset?> absences = [];
        _store.OnWriteEntry = (key, value) =>
            absences.AddRange(key == "plan" ? [PlanFormat.Read(value)!.ListingOf("north").AbsentAt] : []);

        _job.Keys[0] = new("north", Ends: _job[5]);
        await _cluster.DelayAsync(60);

        Assert.Equal(2, absences.Count);
        Assert.InRange(absences[0]!.Value, _job[0.5].AddSeconds(-10), _job[0.5]);
        Assert.Null(absences[1]);
    });

    [Fact]
    public void A_lost_plan_is_restored_with_its_settings_and_without_absences_while_the_source_fails() =>
        Run(async () =>
        {
            _job.Keys[0] = new("north") { TimeZone = "Asia/Tokyo", IsPaused = true };
            await StartAsync(AddImport);
            _job.KeySourceFails = true;
            await _cluster.DelayAsync(30);
            Assert.NotNull((await ReadListingAsync("north")).AbsentAt);

            var restored = Lose("plan", "origin", "supplement");
            await _cluster.DelayAsync(30);

            Assert.Equal(["supplement", "plan", "origin"], restored);
            var listing = await ReadListingAsync("north");
            Assert.Equal(("Asia/Tokyo", true, null), (listing.TimeZone, listing.IsPaused, listing.AbsentAt));
        });

    [Fact]
    public void A_plan_without_a_supplement_ends_no_pause() => Run(async () =>
    {
        _job.Keys[0] = new("north") { IsPaused = true };
        await StartAsync();
        _job.KeySourceFails = true;

        _store.Hides = key => key == "supplement";
        await _job.UntilAsync(0.5);

        Assert.Empty(_job.Starts);
    });

    [Fact]
    public void A_pause_that_ends_together_with_its_tenant_runs_no_night_after_the_end() => Run(async () =>
    {
        _job.Keys[0] = new("north") { IsPaused = true };
        await StartAsync();
        await _job.UntilAsync(2.5);

        _store.OnWriteEntry = (key, _) => _ = key == "plan" ? throw new StoreUnavailableException("Timed out.") : "";
        _job.Keys[0] = new("north", Ends: _job[0.5]);
        await _cluster.DelayAsync(60);
        _store.OnWriteEntry = null;
        await _cluster.DelayAsync(60);

        Assert.Equal([0], _job.BillsOf("north"));
    });

    [Fact]
    public void A_paused_tenant_that_is_removed_runs_nothing_and_its_settings_go_with_its_last_run() => Run(async () =>
    {
        await StartAsync();
        _job.Keys[0] = new("north") { IsPaused = true, TimeZone = "Asia/Tokyo" };
        await _job.UntilAsync(0.5);

        _job.Keys.Clear();
        await _cluster.DelayAsync(60);
        Assert.Equal("Asia/Tokyo", (await ReadLedgerAsync()).Removed["north"].TimeZone);
        await _job.Node.DismissUnfinishedRunsAsync(Billing.Name, new() { Key = "north" });
        await _cluster.DelayAsync(60);

        Assert.Empty(_job.Starts);
        var entries = await _cluster.Store.ReadAsync(PlanElection, "supplement", CancellationToken.None);
        Assert.DoesNotContain("north", entries["supplement"], StringComparison.Ordinal);
    });

    [Fact]
    public void The_first_time_at_which_a_job_owed_outlasts_the_option() => Run(async () =>
    {
        await StartAsync();
        var first = await ReadListingAsync("north");

        _job.RunsEveryOccurrence = false;
        var removedAt = _cluster.Now;
        await _job.RollAsync();
        var without = await ReadListingAsync("north");
        _job.RunsEveryOccurrence = true;
        await _job.RollAsync();
        var again = await ReadListingAsync("north");

        Assert.Equal((first.OwedSince, null), (first.FirstOwedAt, first.OwedUntil));
        Assert.Equal((first.OwedSince, null), (without.FirstOwedAt, without.OwedSince));
        Assert.InRange(without.OwedUntil!.Value, removedAt, again.OwedSince!.Value);
        Assert.Equal((first.OwedSince, null), (again.FirstOwedAt, again.OwedUntil));
    });

    [Fact]
    public void The_next_planner_knows_that_a_key_in_a_new_zone_was_absent_at_its_occurrence() => Run(async () =>
    {
        await StartAsync();
        await _job.UntilAsync(0.6);

        // India is half an hour off, so the key's nights are 0.5 and 1.5.
        await _job.OutageUntilAsync(1.6, () => _job.Keys.Add(new("delhi", _job[0]) { TimeZone = "Asia/Kolkata" }));

        Assert.Equal([1.5], _job.BillsOf("delhi"));
        Assert.Equal([0.5], await _job.UnfinishedAsync("delhi"));
    });

    [Fact]
    public void A_blank_zone_is_none_and_an_endless_one_holds_back_only_its_key() => Run(async () =>
    {
        _job.Keys.Add(new("blank") { TimeZone = " " });
        _job.Keys.Add(new("long") { TimeZone = "x" + string.Concat(Enumerable.Repeat("🙂", 500_000)) });
        await StartAsync();
        var writes = 0;
        _store.OnWriteEntry = (key, _) => writes += key == "supplement" ? 1 : 0;

        await _job.UntilAsync(0.2);

        Assert.Equal(["blank", "north"], _job.Bills.Select(bill => bill.Key).Order());
        Assert.Equal(0, writes);
    });

    [Fact]
    public void A_key_that_is_returned_with_and_without_a_pause_is_refused() => Run(async () =>
    {
        var replica = await StartAsync();

        _job.Keys.Add(new("north") { IsPaused = true });

        await replica.UntilMapAsync(
            map => map.Problems.Any(p => p.Contains("twice, with different settings", StringComparison.Ordinal)),
            Billing.Name);
    });

    private static string PrefixOf(Replica replica) => PartitionElections.PrefixOf(replica.Node.Election, Billing.Name);

    private void Run(Func<Task> test) => Deployment.Run(cluster =>
    {
        _cluster = cluster;
        _job = new(cluster, "north") { RunsEveryOccurrence = true };
        _store = new(cluster.Store);
        return test();
    });

    private void AddImport(ElectionBuilder election) =>
        election.AddLeaderJob("import", JobSchedule.Once("1"), (_, token) => _imported.Task.WaitAsync(token));

    private async Task<Replica> StartAsync(Action<ElectionBuilder>? add = null)
    {
        var replica = await _cluster.StartAsync(_job.Add + add, store: _store);
        await _cluster.DelayAsync(20);
        return replica;
    }

    /// <summary>Hides ledger keys until they are written again, and returns the order of those writes.</summary>
    private List<string> Lose(params string[] keys)
    {
        List<string> restored = [];
        _store.Hides = key => keys.Contains(key) && !restored.Contains(key);
        _store.OnWriteEntry = (key, _) => restored.AddRange(_store.Hides(key) ? [key] : []);
        return restored;
    }

    private async Task<PlanLedger> ReadLedgerAsync()
    {
        var ledger = new PlanLedger(_cluster.Store, PlanElection, Poll.Clock);
        await ledger.ReadAsync(CancellationToken.None);
        return ledger;
    }

    private async Task<KeyListing> ReadListingAsync(string key) => (await ReadLedgerAsync()).Plan!.ListingOf(key);
}
