using Microsoft.Extensions.Configuration;

namespace AspireElection.Hosting;

/// <summary>The configuration sections of an election or a job, and the conventions for their values.</summary>
/// <param name="configuration">The host's configuration.</param>
/// <param name="levels">The spellings of each section. A later section takes precedence.</param>
internal sealed class ElectionSections(IConfiguration? configuration, IConfigurationSection[][] levels)
{
    public const string Root = "AspireElection";
    public const string Jobs = "Jobs";

    private readonly ConfiguredValues _values = new(configuration);

    public IEnumerable<IConfigurationSection> All => levels.SelectMany(level => level);

    /// <summary>Returns the section of all elections, followed by that of one, which takes precedence.</summary>
    public static ElectionSections Of(IConfiguration? configuration, string election, IEnumerable<string> elections) =>
        new(configuration, configuration?.GetSection(Root) is { } root ? [[root], Of(root, election, elections)] : []);

    /// <summary>
    /// Returns whether a key refers to a name. A shell rejects a hyphen or a dot in the name of a variable, so an
    /// underscore matches both, unless the key is itself one of <paramref name="names"/>.
    /// </summary>
    public static bool Matches(string key, string name, IEnumerable<string> names) =>
        key.Equals(name, StringComparison.OrdinalIgnoreCase) ||
        (key.Length == name.Length &&
            key.ToUpperInvariant().Zip(name.ToUpperInvariant())
                .All(pair => pair.First == pair.Second || pair is ('_', '-' or '.')) &&
            !names.Contains(key, StringComparer.OrdinalIgnoreCase));

    public ElectionSections OfJob(string job, IEnumerable<string> jobs) => new(
        configuration,
        [.. levels.Select(level => level.SelectMany(section => Of(section.GetSection(Jobs), job, jobs)).ToArray())]);

    /// <summary>Returns the value of a key in the last section that has one. An empty value is unset.</summary>
    public ConfiguredValue? Find(string key) =>
        levels.Select(level => _values.Find(level.Select(section => section.GetSection(key))))
            .LastOrDefault(value => value is not null);

    /// <summary>The exact name is first, so that it takes precedence within one provider.</summary>
    private static IConfigurationSection[] Of(IConfigurationSection parent, string name, IEnumerable<string> names) =>
        [parent.GetSection(name), .. parent.GetChildren().Where(child => Matches(child.Key, name, names))];
}
