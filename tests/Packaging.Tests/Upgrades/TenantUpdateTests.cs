using System.Text.Json;
using AspireElection.Partitions;
using AspireElection.Tests.JobClock;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>
/// Runs a job that is due daily for each tenant on the current build, and on the previous release, which knows
/// neither a key's zone nor its pause. The jobs' clock begins on 10 January at 12:00 UTC.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class TenantUpdateTests : IAsyncDisposable
{
    private static readonly int s_year = DateTime.UtcNow.Year + 1;
    private static readonly PartitionKey s_held = new("held") { IsPaused = true };

    private readonly PartitionKey _tokyo = new("tokyo") { TimeZone = TimeZones.Tokyo };
    private readonly PartitionKey _newYork = new("new-york") { TimeZone = TimeZones.NewYork };
    private readonly LockFolder _folder = new();
    private readonly SharedClock _clock;
    private readonly MixedCluster _cluster;

    public TenantUpdateTests()
    {
        _clock = new(Path.Combine(_folder.Path, "clock"));
        _cluster = new("redis") { Variables = _clock.Variables };
        _clock.AdvanceTo(January(10, hour: 12));
    }

    [Fact]
    public async Task A_plan_of_the_previous_release_neither_clears_a_pause_nor_changes_a_zone()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await _cluster.StartAsync(NodeBuild.Current, count: 0);
        PartitionKey[] others = [new("a"), new("b")];
        PartitionKey[] all = [.. others, _tokyo, s_held];
        var current = Start(NodeBuild.Current, others);
        await UntilIdleAsync(others);

        // The old node fills its only place with another key. Only its key source returns the witness.
        PartitionKey witness = new("witness");
        var old = Start(earlier, [.. all, witness], NightlyJob.OnePartitionFlag);
        await UntilTenantsAsync("the old node owns a key", tenants => tenants.Any(each => each.Owner == old.Id));
        await SetKeysAsync(current, all);
        await UntilIdleAsync([.. others, _tokyo]);

        // The old node becomes the planning node, and has no room for the keys that the other one releases.
        await current.SendAsync("standby true");
        await UntilTenantsAsync("the old node has planned", tenants => Find(tenants, witness) is not null);
        await current.SendAsync("standby false");
        await UntilIdleAsync([_tokyo, witness]);
        await PassAsync(January(12, hour: 12), _tokyo, witness);
        await UntilTenantsAsync(
            "the paused key owes its nights", tenants => Find(tenants, s_held) is { Owed: 2, Owner: not null });
        Assert.Empty(NightsOf(s_held));

        await _cluster.StopAsync(old);
        await SetKeysAsync(current, [.. others, _tokyo, s_held with { IsPaused = false }]);
        await UntilIdleAsync([s_held]);
        await _cluster.StopAsync();
        Assert.Equal(["01-11 02:00 +09:00", "01-12 02:00 +09:00"], NightsOf(_tokyo));
        Assert.Equal(["01-11 02:00 +00:00", "01-12 02:00 +00:00"], NightsOf(s_held));
    }

    /// <summary>This build would have listed the nights that the imported and the renewed key have not run.</summary>
    [Fact]
    public async Task An_update_lists_no_night_that_the_previous_release_has_passed_over()
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await _cluster.StartAsync(NodeBuild.Current, count: 0);
        PartitionKey steady = new("steady", Begins: January(1));
        PartitionKey imported = new("imported", Begins: January(1));
        PartitionKey renewed = new("renewed", Ends: January(12));
        var old = Start(earlier, [steady, renewed]);
        await UntilIdleAsync([steady, renewed]);
        await PassAsync(January(14, hour: 12), steady);

        // A further key shows that the source has been called since, and that the plan has the time of that call.
        await SetKeysAsync(old, [steady, renewed, new("witness")]);
        await UntilIdleAsync([new("witness")]);
        PartitionKey[] keys = [steady, imported, renewed with { Ends = null }];
        await SetKeysAsync(old, keys);
        await UntilIdleAsync(keys);

        await _cluster.StopAsync(old);
        var updated = Start(NodeBuild.Current, keys);
        await UntilIdleAsync(keys);
        await PassAsync(January(15, hour: 12), keys);

        var tenants = await updated.QueryAsync<TenantView[]>("tenants");
        await _cluster.StopAsync();
        Assert.Equal([0, 0, 0], tenants!.Select(tenant => tenant.Unfinished));
        Assert.Equal(["01-11", "01-12", "01-13", "01-14", "01-15"], DatesOf(steady));
        Assert.Equal(["01-15"], DatesOf(imported));
        Assert.Equal(["01-11", "01-15"], DatesOf(renewed));
    }

    /// <summary>The previous release takes the date of a key's last run in the job's zone, which is UTC.</summary>
    [Fact]
    public async Task A_rollback_runs_a_paused_key_and_repeats_a_date_that_has_not_begun_in_the_jobs_zone()
    {
        await RollBackAndUpdateAsync(January(12, hour: 20));

        Assert.Equal(["01-11", "01-12", "01-13", "01-13", "01-14", "01-15", "01-16", "01-17"], DatesOf(_tokyo));
        Assert.Equal(["01-11", "01-12", "01-13", "01-14", "01-15", "01-16"], DatesOf(_newYork));
        Assert.Equal(["01-11", "01-12", "01-13", "01-14"], DatesOf(s_held));
    }

    [Fact]
    public async Task A_rollback_skips_a_date_if_the_keys_last_run_was_on_that_date_in_the_jobs_zone()
    {
        await RollBackAndUpdateAsync(January(12, hour: 12), NightlyJob.EveningFlag);

        Assert.Equal(["01-10", "01-11", "01-13", "01-14", "01-15"], DatesOf(_newYork));
        Assert.Equal(["01-10", "01-11", "01-12", "01-13", "01-14", "01-15"], DatesOf(_tokyo));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _clock.Dispose();
        _folder.Dispose();
    }

    private static DateTimeOffset January(int day, int hour = 0) => new(s_year, 1, day, hour, 0, 0, TimeSpan.Zero);

    private static TenantView? Find(TenantView[] tenants, PartitionKey key) =>
        Array.Find(tenants, tenant => tenant.Key == key.Key);

    private static Task<string?> SetKeysAsync(UpgradeNodeProcess node, PartitionKey[] keys) =>
        node.SendAsync($"tenants {JsonSerializer.Serialize(keys)}");

    /// <summary>Runs this build until a time, the previous release for two days, and this build for two more.</summary>
    private async Task RollBackAndUpdateAsync(DateTimeOffset time, params string[] flags)
    {
        var earlier = await NodeBuild.OfPreviousReleaseAsync();
        await _cluster.StartAsync(NodeBuild.Current, count: 0);
        PartitionKey[] zoned = [_tokyo, _newYork];
        PartitionKey[] keys = [.. zoned, s_held];
        var node = Start(NodeBuild.Current, keys, flags);
        await UntilIdleAsync(zoned);
        await UntilZonesAsync(key => key.TimeZone);
        await PassAsync(time, zoned);

        await _cluster.StopAsync(node);
        node = Start(earlier, keys, flags);
        await UntilZonesAsync(_ => null);
        await PassAsync(time.AddDays(2), keys);

        await _cluster.StopAsync(node);
        node = Start(NodeBuild.Current, keys, flags);
        await UntilZonesAsync(key => key.TimeZone);
        await PassAsync(time.AddDays(4), zoned);
        var tenants = await node.QueryAsync<TenantView[]>("tenants");
        await _cluster.StopAsync();
        Assert.All(tenants!, tenant => Assert.Equal(0, tenant.Unfinished));

        Task UntilZonesAsync(Func<PartitionKey, string?> zoneOf) => UntilTenantsAsync(
            $"{node.Id} has recorded each key's zone",
            tenants => keys.All(key => Find(tenants, key) is { Schedule: { } schedule } tenant &&
                tenant.Owner == node.Id && schedule.EndsWith(zoneOf(key) ?? "UTC", StringComparison.Ordinal)));
    }

    private UpgradeNodeProcess Start(NodeBuild build, PartitionKey[] keys, params string[] flags) =>
        _cluster.Start(build, [NightlyJob.Flag + JsonSerializer.Serialize(keys), .. flags]);

    private Task PassAsync(DateTimeOffset time, params PartitionKey[] keys)
    {
        _clock.AdvanceTo(time);
        return UntilIdleAsync(keys);
    }

    private Task UntilIdleAsync(PartitionKey[] keys) => UntilTenantsAsync(
        $"nothing is due for {string.Join(", ", keys.Select(key => key.Key))}",
        tenants => keys.All(
            key => Find(tenants, key) is { Owner: not null } tenant && tenant.IdleUntil > _clock.GetUtcNow()));

    private Task UntilTenantsAsync(string description, Func<TenantView[], bool> condition) =>
        _cluster.UntilAllReportAsync("tenants", description, condition);

    private IEnumerable<string> NightsOf(PartitionKey key) =>
        from run in _cluster.Journal.RunsOf(NightlyJob.Name)
        let parts = run.Value!.Split(' ', 2)
        where parts[0] == key.Key
        select parts[1];

    private IEnumerable<string> DatesOf(PartitionKey key) => NightsOf(key).Select(night => night.Split(' ')[0]);
}
