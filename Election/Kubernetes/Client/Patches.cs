using System.Text.Json.Nodes;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Builds JSON merge patches for a Lease, which preserve every field that they do not mention.</summary>
internal static class Patches
{
    /// <param name="annotations">The annotations to set. A null value removes the annotation.</param>
    /// <param name="version">The resource version that the Lease must have, or null to patch unconditionally.</param>
    /// <param name="spec">The spec fields to set.</param>
    public static V1Patch Create(
        IEnumerable<KeyValuePair<string, string?>> annotations, string? version = null, JsonObject? spec = null)
    {
        var metadata = new JsonObject
        {
            ["annotations"] = new JsonObject(annotations.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))),
        };
        var patch = new JsonObject { ["metadata"] = metadata };
        if (version is not null)
            metadata["resourceVersion"] = version;
        if (spec is not null)
            patch["spec"] = spec;
        return new V1Patch(patch.ToJsonString(), V1Patch.PatchType.MergePatch);
    }
}
