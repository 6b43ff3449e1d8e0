using AspireElection.Hosting;
#if WARM_CACHES
using AspireElection.Caching;
using Microsoft.Extensions.DependencyInjection;
#endif

namespace AspireElection.UpgradeNode;

/// <summary>A warm cache whose value names the node that loaded it.</summary>
internal static class NodeCache
{
    public const string Flag = "--cache";
    public const string Name = "catalog";

    /// <summary>A change of encoding or escaping would alter this text.</summary>
    public const string Product = "\"Thé\" & 😀";

#if WARM_CACHES
    /// <summary>With this period, a replica checks for a new value every second.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    public static void AddTo(ElectionBuilder election, string nodeId) =>
        election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(new Catalog(nodeId, Product)));

    public static async Task<CacheView> ReadAsync(IServiceProvider services)
    {
        var entry = await services.GetRequiredService<WarmCache<Catalog>>().GetEntryAsync();
        return new(entry.Term, entry.Value);
    }
#else
    private const string Unsupported = "This release has no warm caches.";

    public static void AddTo(ElectionBuilder election, string nodeId) => throw new NotSupportedException(Unsupported);

    public static Task<CacheView> ReadAsync(IServiceProvider services) => throw new NotSupportedException(Unsupported);
#endif
}

internal sealed record Catalog(string LoadedBy, string Product);

/// <summary>The value that a node serves, and the fencing token of the term that loaded it.</summary>
internal sealed record CacheView(long Token, Catalog Value);
