using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A shared value whose version names the request of a refresh.</summary>
internal sealed class RefreshedCachePart : FixturePart
{
    private const string Name = "prices";

    private bool _isDescribed;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        election.AddCacheWarming(Name, CachePart.Period, (_, _) =>
        {
            // Without a description, a node can load for itself before it leads, and then again as the leader.
            if (_isDescribed || node.Id != FixtureNode.Current)
                node.AddRun(Name);

            return Task.FromResult(new Prices(node.Id, node.Runs.Count(run => run == Name)));
        });
        if (node is { Id: FixtureNode.Current, IsStandby: true })
            election.AddWarmCache<PricesView>(Name);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(Name, 1);
        await CacheOf(leader).RefreshAsync();
        await leader.UntilRunsAsync(Name, 2);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var stored = await standby.Services.GetRequiredService<WarmCache<PricesView>>().GetAsync();
        Assert.Equal(new(FixtureNode.Earlier, Load: 2), stored);

        // A replica loads for itself if the release has stored no description.
        var entry = await CacheOf(standby).GetEntryAsync();
        _isDescribed = entry.Term != 0;
        Assert.Equal(_isDescribed ? FixtureNode.Earlier : FixtureNode.Current, entry.Value.LoadedBy);
    }

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) => leader.UntilAsync(
        "the leader has replaced a value without a description",
        async () => _isDescribed || (await CacheOf(leader).GetEntryAsync()).Term == leader.Term.Token);

    public override async Task CheckNewCommandsAsync(FixtureNode leader) =>
        Assert.Equal(FixtureNode.Current, (await CacheOf(leader).RefreshAsync()).LoadedBy);

    private static WarmCache<Prices> CacheOf(FixtureNode node) => node.Services.GetRequiredService<WarmCache<Prices>>();

    private sealed record Prices(string LoadedBy, int Load);

    /// <summary>The type of a reader without a loader.</summary>
    private sealed record PricesView(string LoadedBy, int Load);
}
