using Microsoft.Extensions.Configuration;

namespace AspireElection.Hosting;

/// <summary>
/// Reads values past empty ones, which .NET lets hide those of earlier providers. Deployment templates often pass a
/// variable that they leave empty.
/// </summary>
internal sealed class ConfiguredValues(IConfiguration? configuration)
{
    private readonly List<IConfigurationProvider> _providers = ConfigurationProviders.Of(configuration);

    /// <summary>Returns the last value of a key that is not empty, or null.</summary>
    /// <param name="spellings">The spellings of the key. Within one provider, the first takes precedence.</param>
    public ConfiguredValue? Find(params IEnumerable<IConfigurationSection> spellings) =>
        spellings.Select(Read).OfType<ConfiguredValue>().MaxBy(value => FindProvider(value.Path));

    private static string? Read(IConfigurationProvider provider, string path) =>
        provider.TryGet(path, out var text) ? TrimToNull(text) : null;

    private static string? TrimToNull(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    /// <summary>The merged value comes first, because not every configuration exposes its providers.</summary>
    private ConfiguredValue? Read(IConfigurationSection key)
    {
        var text = TrimToNull(key.Value) ??
            _providers.Select(provider => Read(provider, key.Path)).LastOrDefault(found => found is not null);
        return text is null ? null : new ConfiguredValue(key.Path, text);
    }

    private int FindProvider(string path) => _providers.FindLastIndex(provider => Read(provider, path) is not null);
}
