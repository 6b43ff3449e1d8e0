using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.UpgradeNode;

/// <summary>A warm cache whose value names the node that loaded it.</summary>
internal static class NodeCache
{
    public const string Flag = "--cache";

    /// <summary>Reports what the replica serves, instead of what its reader without a loader does.</summary>
    public const string ReplicaFlag = "--cache-replica";

    /// <summary>Loads a value whose enum has other numbers. Such a node cannot report its value.</summary>
    public const string RenumberedFlag = "--cache-renumbered";

    public const string Name = "catalog";

    /// <summary>A change of encoding or escaping would alter this text.</summary>
    public const string Product = "\"Thé\" & 😀";

    /// <summary>With this period, a replica checks for a new value every second.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private enum Weekday { Monday, Tuesday, Wednesday, Thursday, Friday }

    public static void AddTo(ElectionBuilder election, string nodeId)
    {
        if (HasFlag(RenumberedFlag))
        {
            election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(new Renumbered(nodeId, Product)));
            return;
        }

        election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(new Catalog(nodeId, Product)));
        election.AddWarmCache<ReadCatalog>(Name);
    }

    public static async Task<CacheView> ReadAsync(IServiceProvider services)
    {
        if (HasFlag(ReplicaFlag))
        {
            var entry = await services.GetRequiredService<WarmCache<Catalog>>().GetEntryAsync();
            return new(entry.Term, entry.Value);
        }

        var read = await services.GetRequiredService<WarmCache<ReadCatalog>>().GetEntryAsync();
        return new(read.Term, new(read.Value.LoadedBy, read.Value.Product, read.Value.Delivery));
    }

    private static bool HasFlag(string flag) => Environment.GetCommandLineArgs().Contains(flag);

    private sealed record ReadCatalog(string LoadedBy, string Product, DayOfWeek Delivery);

    private sealed record Renumbered(string LoadedBy, string Product, Weekday Delivery = Weekday.Friday);
}

/// <summary>A cached value with an enum, whose names are stored beside the JSON.</summary>
internal sealed record Catalog(string LoadedBy, string Product, DayOfWeek Delivery = DayOfWeek.Friday);

/// <summary>The value that a node serves, and the fencing token of the term that loaded it.</summary>
internal sealed record CacheView(long Token, Catalog Value);
