using AspireElection.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.CommandLine;

namespace AspireElection.Hosting;

/// <summary>
/// Finds the library's flags that .NET has read as values. It takes an argument such as <c>/data/orders.csv</c> or
/// <c>--verbose</c> for a key, so a process that was meant to be an observer or on standby would migrate and lead.
/// </summary>
internal static class SwallowedFlags
{
    private const string Prefix = $"--{ElectionSections.Root}:";

    public static IEnumerable<UnknownKey> Find(IConfiguration configuration) =>
        ConfigurationProviders.Of(configuration).OfType<CommandLineConfigurationProvider>()
            .SelectMany(arguments => FindBelow(arguments, parent: null));

    private static IEnumerable<UnknownKey> FindBelow(IConfigurationProvider arguments, string? parent)
    {
        foreach (var child in arguments.GetChildKeys([], parent).Distinct())
        {
            var key = parent is null ? child : ConfigurationPath.Combine(parent, child);
            arguments.TryGet(key, out var value);
            if (value?.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) == true)
            {
                var flag = UntrustedText.Line(value.Split('=')[0]);
                yield return new(key, $"Its value is the flag '{flag}', which has no effect there. Put that first.");
            }

            foreach (var nested in FindBelow(arguments, key))
                yield return nested;
        }
    }
}
