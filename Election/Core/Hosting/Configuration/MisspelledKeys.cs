using AspireElection.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>
/// Finds the unknown keys that were meant for one election. Ignoring such a key could let a staged build lead or a
/// disabled job run. Any other unknown key may belong to another application or build.
/// </summary>
/// <param name="configuration">The host's configuration.</param>
/// <param name="election">The name of the election.</param>
/// <param name="elections">The names of the host's elections.</param>
/// <param name="jobs">The names of the election's jobs and services.</param>
internal sealed class MisspelledKeys(
    IConfiguration configuration, string election, IEnumerable<string> elections, IReadOnlyList<string> jobs)
{
    private const string Root = ElectionSections.Root;
    private const string Standby = nameof(ElectionOptions.Standby);

    private static readonly string[] Options = [.. OptionsConfiguration.Keys];

    private readonly ConfiguredValues _values = new(configuration);
    private readonly ElectionSections _sections = ElectionSections.Of(configuration, election, elections);

    /// <exception cref="OptionsValidationException">A key is misspelled.</exception>
    public void ThrowIfAny()
    {
        var failures = Find()
            .Select(unknown =>
                $"election '{election}': the configuration key '{UntrustedText.Line(unknown.Key)}' has a value, but " +
                $"is unknown; correct or remove it. {unknown.Advice}")
            .ToList();
        if (failures.Count > 0)
            throw new OptionsValidationException(election, typeof(ElectionOptions), failures);
    }

    public IEnumerable<UnknownKey> Find() => FindMisspelled().Concat(SwallowedFlags.Find(configuration));

    private IEnumerable<UnknownKey> FindMisspelled()
    {
        // The search reads hundreds of keys, which adds up in a host with thousands of elections.
        if (!configuration.GetChildren().Any(child => child.Key.StartsWith(Root, StringComparison.OrdinalIgnoreCase)))
            return [];

        return FindSingleUnderscores()
            .Concat(_sections.All.SelectMany(section => FindUnknownValues(section.GetChildren(), Options)))
            .Concat(jobs.SelectMany(job => _sections.OfJob(job, jobs).All).SelectMany(FindInJob))
            .Concat(FindMisdirectedStandby())
            .DistinctBy(unknown => unknown.Key, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Joins a path with every combination of colons and underscores, starting with colons only.</summary>
    private static IEnumerable<string> Join(string[] path) => path is [var only]
        ? [only]
        : Join(path[1..]).SelectMany(rest => new[] { $"{path[0]}:{rest}", $"{path[0]}_{rest}" });

    private static string ForShell(string name) => name.Replace('-', '_').Replace('.', '_');

    private static bool IsTrue(ConfiguredValue? value) => bool.TryParse(value?.Text, out var isTrue) && isTrue;

    /// <summary>Only two underscores separate the parts of a variable's name.</summary>
    private IEnumerable<UnknownKey> FindSingleUnderscores() =>
        from path in ListKnownPaths()
        from key in Join(path).Skip(1)
        where _values.Find(configuration.GetSection(key)) is not null
        let variable = ForShell(string.Join("__", path))
        select new UnknownKey(key, $"Did you mean the variable '{variable}', with double underscores?");

    private IEnumerable<string[]> ListKnownPaths()
    {
        IEnumerable<string[]> settings =
        [
            .. Options.Select(option => new[] { option }),
            .. jobs.Union(jobs.Select(ForShell))
                .SelectMany(job => JobConfiguration.Keys.Select(key => new[] { ElectionSections.Jobs, job, key })),
        ];
        foreach (var setting in settings)
        {
            yield return [Root, .. setting];
            yield return [Root, election, .. setting];
            if (ForShell(election) != election)
                yield return [Root, ForShell(election), .. setting];
        }
    }

    private IEnumerable<UnknownKey> FindUnknownValues(
        IEnumerable<IConfigurationSection> keys, IReadOnlyList<string> known) =>
        keys.Where(key => !known.Contains(key.Key, StringComparer.OrdinalIgnoreCase) && _values.Find(key) is not null)
            .Where(key => !Spelling.IsComment(key.Key))
            .Select(key => new UnknownKey(key.Path, Spelling.Suggest(key.Key, known)));

    private IEnumerable<UnknownKey> FindInJob(IConfigurationSection job)
    {
        // If an election is named "jobs", its options have the same keys as the sections of jobs.
        var mayBeOption = Options.Contains(job.Key, StringComparer.OrdinalIgnoreCase);
        if (!mayBeOption && _values.Find(job) is not null)
        {
            var advice = $"Set '{job.Path}:{JobConfiguration.Schedule}' or '{job.Path}:{JobConfiguration.Enabled}'.";
            return [new(job.Path, advice)];
        }

        return FindUnknownValues(job.GetChildren(), JobConfiguration.Keys);
    }

    /// <summary>Finds a standby that was probably meant for this election, and without which the node leads.</summary>
    private IEnumerable<UnknownKey> FindMisdirectedStandby()
    {
        var root = configuration.GetSection(Root);
        var applied = _sections.Find(Standby);
        var isSetByElection = applied != _values.Find(root.GetSection(Standby));
        if (isSetByElection || IsTrue(applied))
            return [];

        return
            from section in root.GetChildren()
            let standby = _values.Find(section.GetSection(Standby))
            where IsTrue(standby) && Spelling.IsNearly(section.Key, election) && !Spelling.IsComment(section.Key)
            where !elections.Any(name => ElectionSections.Matches(section.Key, name, elections))
            select new UnknownKey(
                standby.Path,
                $"Did you mean '{election}'? If '{UntrustedText.Line(section.Key)}' is another election, set " +
                $"'{Root}:{election}:{Standby}' to false.");
    }
}
