using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The shared value of a warm cache, whose next load is an hour away.</summary>
internal sealed class CachePart : FixturePart
{
    private const string Name = "catalog";

    public static TimeSpan Period { get; } = TimeSpan.FromHours(1);

    public override void Add(FixtureNode node, ElectionBuilder election) =>
        election.AddCacheWarming(Name, Period, (_, _) =>
        {
            node.AddRun(Name);
            return Task.FromResult(new Catalog(node.Id, FixtureNode.Text));
        });

    public override Task RecordAsync(FixtureNode leader) => leader.UntilRunsAsync(Name, 1);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var entry = await CacheOf(standby).GetEntryAsync();
        Assert.Equal((recorded.Token, new Catalog(FixtureNode.Earlier, FixtureNode.Text)), (entry.Term, entry.Value));
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader) =>
        Assert.Equal(FixtureNode.Current, (await CacheOf(leader).RefreshAsync()).LoadedBy);

    private static WarmCache<Catalog> CacheOf(FixtureNode node) =>
        node.Services.GetRequiredService<WarmCache<Catalog>>();

    private sealed record Catalog(string LoadedBy, string Product);
}
