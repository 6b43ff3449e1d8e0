using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A shared value that is marked as lossy, so a reader must load its own.</summary>
internal sealed class LossyCachePart : FixturePart
{
    private const string Name = "stock";

    public override void Add(FixtureNode node, ElectionBuilder election) => election.AddCacheWarming(
        Name, CachePart.Period, (_, _) => Task.FromResult(new Stock(new Dictionary<string, object> { ["tea"] = 7 })));

    public override Task RecordAsync(FixtureNode leader) => leader.UntilRunsAsync(Name, 1);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var stock = await standby.Services.GetRequiredService<WarmCache<Stock>>().GetAsync();
        Assert.Equal(7, Assert.IsType<int>(stock.Counts["tea"]));
    }

    /// <summary>JSON reads each count back as a <c>JsonElement</c>.</summary>
    private sealed record Stock(Dictionary<string, object> Counts);
}
