using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.UpgradeNode;

/// <summary>A warm cache whose value names the node that loaded it.</summary>
internal static class NodeCache
{
    public const string Flag = "--cache";
    public const string Name = "catalog";

    /// <summary>A change of encoding or escaping would alter this text.</summary>
    public const string Product = "\"Thé\" & 😀";

    /// <summary>With this period, a replica checks for a new value every second.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    public static void AddTo(ElectionBuilder election, string nodeId) =>
        election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(new Catalog(nodeId, Product)));

    public static async Task<CacheView> ReadAsync(IServiceProvider services)
    {
        var entry = await services.GetRequiredService<WarmCache<Catalog>>().GetEntryAsync();
        return new(entry.Term, entry.Value);
    }
}

/// <summary>A cached value with an enum, whose names are stored beside the JSON.</summary>
internal sealed record Catalog(string LoadedBy, string Product, DayOfWeek Delivery = DayOfWeek.Friday);

/// <summary>The value that a node serves, and the fencing token of the term that loaded it.</summary>
internal sealed record CacheView(long Token, Catalog Value);
