using System.Security.Cryptography;
using System.Text;

namespace AspireElection;

/// <summary>The node's name where nobody gives it one.</summary>
internal static class DefaultNodeId
{
    private const string Instance = "service.instance.id=";

    /// <summary>
    /// The host's name, which in a pod is the pod's unless it has the network of its machine (then <c>POD_NAME</c> says it); where telemetry is told of an instance, as by Aspire, the name of the service and the instance.
    /// That is what the Aspire dashboard calls a replica, such as <c>worker-1</c>.
    /// </summary>
    public static string Of(Func<string, string?> environment)
    {
        var host = environment("POD_NAME") is { } pod && ElectionOptionsValidator.IsName(pod) ? pod : FromMachineName(Environment.MachineName);
        var attributes = environment("OTEL_RESOURCE_ATTRIBUTES")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (Array.Find(attributes, a => a.StartsWith(Instance, StringComparison.Ordinal)) is not { } attribute)
            return host;
        var instance = Uri.UnescapeDataString(attribute[Instance.Length..]);
        var service = environment("OTEL_SERVICE_NAME") is { Length: > 0 } name ? name : host;
        return instance.Length > 0 && ElectionOptionsValidator.IsName($"{service}-{instance}") ? $"{service}-{instance}" : host;
    }

    /// <summary>Replaces the characters that a node ID does not allow. A Windows computer name may contain letters of any script.</summary>
    public static string FromMachineName(string name)
    {
        var allowed = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
        // The hash keeps names apart that differ only in replaced characters.
        return allowed == name ? name : $"{allowed}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 3)}";
    }

    /// <summary>Where a pod is, as far as it was told: its namespace and its machine, such as <c>shop.machine-3</c>. Null outside Kubernetes.</summary>
    public static string? PlaceOf(Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(environment("KUBERNETES_SERVICE_HOST")))
            return null;
        var place = string.Join('.', new[] { environment("POD_NAMESPACE"), environment("NODE_NAME") }.Where(p => !string.IsNullOrEmpty(p)));
        return ElectionOptionsValidator.IsName(place) ? place : null;
    }
}
