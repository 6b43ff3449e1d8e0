using System.Text.Json.Nodes;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Changes of a Lease that keep whatever they do not name.</summary>
internal static class Patches
{
    /// <param name="annotations">To set; null takes one off.</param>
    /// <param name="version">Refused where the Lease has another one; null: whatever it is.</param>
    /// <param name="spec">Fields to set.</param>
    public static V1Patch Of(IEnumerable<KeyValuePair<string, string?>> annotations, string? version = null, JsonObject? spec = null)
    {
        var metadata = new JsonObject { ["annotations"] = new JsonObject(annotations.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))) };
        var patch = new JsonObject { ["metadata"] = metadata };
        if (version is not null)
            metadata["resourceVersion"] = version;
        if (spec is not null)
            patch["spec"] = spec;
        return new V1Patch(patch.ToJsonString(), V1Patch.PatchType.MergePatch);
    }
}
