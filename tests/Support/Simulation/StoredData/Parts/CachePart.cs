using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The shared value of a warm cache, whose next load is an hour away.</summary>
internal sealed class CachePart : FixturePart
{
    private const string Name = "catalog";

    private bool _isDescribed;

    public static TimeSpan Period { get; } = TimeSpan.FromHours(1);

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        election.AddCacheWarming(Name, Period, (_, _) =>
        {
            // Without a description, a node can load for itself before it leads, and then again as the leader.
            if (_isDescribed || node.Id != FixtureNode.Current)
                node.AddRun(Name);

            return Task.FromResult(new Catalog(node.Id, FixtureNode.Text));
        });
        if (node is { Id: FixtureNode.Current, IsStandby: true })
            election.AddWarmCache<CatalogView>(Name);
    }

    public override Task RecordAsync(FixtureNode leader) => leader.UntilRunsAsync(Name, 1);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var stored = await standby.Services.GetRequiredService<WarmCache<CatalogView>>().GetEntryAsync();
        Assert.Equal(recorded.Token, stored.Term);
        Assert.Equal(new(FixtureNode.Earlier, FixtureNode.Text), stored.Value);

        // A replica loads for itself if the release has stored no description.
        var entry = await CacheOf(standby).GetEntryAsync();
        _isDescribed = entry.Term != 0;
        Assert.Equal(new(_isDescribed ? FixtureNode.Earlier : FixtureNode.Current, FixtureNode.Text), entry.Value);
    }

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) => leader.UntilAsync(
        "the leader has replaced a value without a description",
        async () => _isDescribed || (await CacheOf(leader).GetEntryAsync()).Term == leader.Term.Token);

    public override async Task CheckNewCommandsAsync(FixtureNode leader) =>
        Assert.Equal(FixtureNode.Current, (await CacheOf(leader).RefreshAsync()).LoadedBy);

    private static WarmCache<Catalog> CacheOf(FixtureNode node) =>
        node.Services.GetRequiredService<WarmCache<Catalog>>();

    private sealed record Catalog(string LoadedBy, string Product);

    /// <summary>The type of a reader without a loader.</summary>
    private sealed record CatalogView(string LoadedBy, string Product);
}
