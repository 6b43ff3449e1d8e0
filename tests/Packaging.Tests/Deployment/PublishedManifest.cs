using System.Text.Json;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Deployment;

/// <summary>Reads the manifest that the AppHost publishes, as a deployment tool would.</summary>
/// <param name="text">The JSON of the Aspire manifest.</param>
/// <param name="endpoints">The host and port of each project and container.</param>
/// <param name="secrets">The values of the manifest's secret parameters, by name.</param>
internal sealed partial class PublishedManifest(
    string text,
    IReadOnlyDictionary<string, (string Host, int Port)> endpoints,
    IReadOnlyDictionary<string, string> secrets)
{
    private readonly JsonElement _resources = JsonElement.Parse(text).GetProperty("resources");

    public IEnumerable<string> Containers =>
        _resources.EnumerateObject().Where(r => r.Value.GetProperty("type").GetString() == "container.v0")
            .Select(r => r.Name);

    /// <summary>The environment of a resource with every reference in it resolved.</summary>
    public Dictionary<string, string> Environment(string resource) =>
        _resources.GetProperty(resource)
            .GetProperty("env")
            .EnumerateObject()
            .ToDictionary(v => v.Name, v => Resolve(v.Value.GetString()!));

    /// <summary>Resolves every reference in the manifest, and throws if one is invalid.</summary>
    public void ResolveAll()
    {
        foreach (var reference in Reference().Matches(text)
            .Where(r => !r.Value.Contains(".inputs.", StringComparison.Ordinal)))
            Resolve(reference.Value);
    }

    private string Resolve(string value) => Reference().Replace(value, match =>
    {
        var (name, path) = (match.Groups[1].Value, match.Groups[2].Value.Split('.'));
        var resource = _resources.GetProperty(name);
        if (path is ["connectionString" or "value"] && resource.GetProperty("type").GetString() != "parameter.v0")
            return Resolve(resource.GetProperty(path[0]).GetString()!);
        if (path is ["value"])
            return secrets[name];
        var (host, port) = endpoints[name];
        var binding = path is ["bindings", var named, _]
            ? resource.GetProperty("bindings").GetProperty(named)
            : throw new FormatException(match.Value);
        return path[2] switch
        {
            "host" => host,
            "scheme" => binding.GetProperty("scheme").GetString()!,
            "port" or "targetPort" => $"{port}",
            "url" => $"{binding.GetProperty("scheme").GetString()}://{host}:{port}",
            _ => throw new FormatException(match.Value),
        };
    });

    [GeneratedRegex(@"\{([a-z][\w-]*)\.([\w.]+)\}")]
    private static partial Regex Reference();
}
