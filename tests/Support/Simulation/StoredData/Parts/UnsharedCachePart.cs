using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The placeholder for a value that JSON cannot write, so a reader must load its own.</summary>
internal sealed class UnsharedCachePart : FixturePart
{
    private const string Name = "categories";

    public override void Add(FixtureNode node, ElectionBuilder election) =>
        election.AddCacheWarming(Name, CachePart.Period, (_, _) =>
        {
            var cycle = new Category();
            cycle.Parent = cycle;
            return Task.FromResult(cycle);
        });

    public override Task RecordAsync(FixtureNode leader) => leader.UntilRunsAsync(Name, 1);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var category = await standby.Services.GetRequiredService<WarmCache<Category>>().GetAsync();
        Assert.Same(category, category.Parent);
    }

    private sealed class Category
    {
        public Category? Parent { get; set; }
    }
}
