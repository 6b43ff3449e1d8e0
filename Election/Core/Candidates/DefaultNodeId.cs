using System.Security.Cryptography;
using System.Text;

namespace AspireElection;

/// <summary>Computes the default node ID and instance ID from the environment.</summary>
internal static class DefaultNodeId
{
    private const string InstanceIdPrefix = "service.instance.id=";

    /// <summary>
    /// Returns the service name and instance ID if OpenTelemetry is configured with an instance ID, which under Aspire
    /// gives the replica name, such as <c>worker-1</c>. Otherwise returns the host name. <c>POD_NAME</c> overrides the
    /// host name, because a pod on the host network has the name of its machine.
    /// </summary>
    public static string FromEnvironment(Func<string, string?> environment)
    {
        var host = environment("POD_NAME") is { } pod && ElectionOptionsValidator.IsName(pod)
            ? pod
            : FromMachineName(Environment.MachineName);
        var attributes = environment("OTEL_RESOURCE_ATTRIBUTES")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (Array.Find(attributes, a => a.StartsWith(InstanceIdPrefix, StringComparison.Ordinal)) is not { } attribute)
            return host;
        var instance = Uri.UnescapeDataString(attribute[InstanceIdPrefix.Length..]);
        var service = environment("OTEL_SERVICE_NAME") is { Length: > 0 } name ? name : host;
        return instance.Length > 0 && ElectionOptionsValidator.IsName($"{service}-{instance}")
            ? $"{service}-{instance}"
            : host;
    }

    /// <summary>
    /// Replaces the characters that a node ID does not allow. A Windows computer name may contain letters of any
    /// script.
    /// </summary>
    public static string FromMachineName(string name)
    {
        var allowed = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
        // The hash distinguishes machine names that differ only in replaced characters.
        return allowed == name
            ? name
            : $"{allowed}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 3)}";
    }

    /// <summary>
    /// Returns the pod's namespace and machine, such as <c>shop.machine-3</c>, from whichever variables are set.
    /// Returns null outside Kubernetes.
    /// </summary>
    public static string? GetPodLocation(Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(environment("KUBERNETES_SERVICE_HOST")))
            return null;
        var location = string.Join(
            '.', new[] { environment("POD_NAMESPACE"), environment("NODE_NAME") }.Where(p => !string.IsNullOrEmpty(p)));
        return ElectionOptionsValidator.IsName(location) ? location : null;
    }
}
