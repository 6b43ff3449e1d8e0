using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Lets a store that has its own ID for this node provide the default node ID of an election.</summary>
internal static class StoreNodeId
{
    /// <summary>Makes the ID the default. An invalid one is ignored, so that only the store reports it.</summary>
    public static void SetDefault(ElectionBuilder election, string? id)
    {
        if (id is null || !ElectionOptionsValidator.IsName(id))
            return;
        // This registration comes first, so that a node ID from configuration or code takes precedence.
        election.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ElectionOptions>>(
            new ConfigureNamedOptions<ElectionOptions>(election.Election, options => options.NodeId = id)));
    }
}
