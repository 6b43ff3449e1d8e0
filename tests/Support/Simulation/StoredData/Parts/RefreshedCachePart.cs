using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A shared value whose version names the request of a refresh.</summary>
internal sealed class RefreshedCachePart : FixturePart
{
    private const string Name = "prices";

    public override void Add(FixtureNode node, ElectionBuilder election) =>
        election.AddCacheWarming(Name, CachePart.Period, (_, _) =>
        {
            node.AddRun(Name);
            return Task.FromResult(new Prices(node.Id, node.Runs.Count(run => run == Name)));
        });

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(Name, 1);
        await CacheOf(leader).RefreshAsync();
        await leader.UntilRunsAsync(Name, 2);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded) =>
        Assert.Equal(new Prices(FixtureNode.Earlier, Load: 2), await CacheOf(standby).GetAsync());

    public override async Task CheckNewCommandsAsync(FixtureNode leader) =>
        Assert.Equal(FixtureNode.Current, (await CacheOf(leader).RefreshAsync()).LoadedBy);

    private static WarmCache<Prices> CacheOf(FixtureNode node) => node.Services.GetRequiredService<WarmCache<Prices>>();

    private sealed record Prices(string LoadedBy, int Load);
}
