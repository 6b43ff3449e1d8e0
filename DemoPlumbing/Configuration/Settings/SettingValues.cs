namespace AspireElection.DemoPlumbing.Settings;

/// <summary>The raw value of a setting and its source.</summary>
/// <param name="Source">The flag or variable, spelled as the user supplied it.</param>
/// <param name="Text">The setting's unparsed value.</param>
/// <param name="Precedence">
/// The precedence of the source: 2 for a flag, 1 for the environment, 0 for appsettings.json.
/// </param>
internal sealed record SettingValue(string Source, string Text, int Precedence)
{
    /// <summary>
    /// Omits the setting's value, which may be a secret and which the record's generated ToString would print.
    /// </summary>
    public override string ToString() => Source;
}

/// <summary>
/// The raw values of all settings. Flags override environment variables, which override appsettings.json.
/// </summary>
internal sealed class SettingValues
{
    private readonly Dictionary<Setting, SettingValue> _values = [];
    private readonly IReadOnlyList<Setting> _known;

    private SettingValues(IReadOnlyList<Setting> known) => _known = known;

    /// <summary>Whether the arguments include a help flag.</summary>
    public bool Help { get; private set; }

    public SettingValue? this[Setting setting] => _values.GetValueOrDefault(setting);

    public static SettingValues Read(
        IReadOnlyList<Setting> known,
        IReadOnlyList<string> arguments,
        Func<string, string?> environment,
        Func<string, string?> appSettings,
        List<string> problems)
    {
        var values = new SettingValues(known);
        foreach (var setting in known)
        {
            // An empty variable counts as unset, because that is how shells and Compose files clear one.
            if (environment(setting.Variable) is { Length: > 0 } variable)
                values._values[setting] = new SettingValue(setting.Variable, variable, 1);
            else if (appSettings(setting.Key) is { Length: > 0 } text)
                values._values[setting] = new SettingValue($"{setting.Key} in appsettings.json", text, 0);
        }

        values.ReadFlags(arguments, problems);
        return values;
    }

    private void ReadFlags(IReadOnlyList<string> arguments, List<string> problems)
    {
        var seen = new HashSet<Setting>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var argument = arguments[i];
            if (argument is "--help" or "-h" or "-?")
            {
                Help = true;
                continue;
            }

            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            var flag = equals > 0 ? argument[..equals] : argument;
            if (_known.FirstOrDefault(s => s.Flag == flag) is not { } setting)
            {
                problems.Add(
                    $"{flag} is not a known flag; allowed: " +
                    $"{string.Join(' ', _known.Select(s => s.Flag).OfType<string>())}");
                // Skip the flag's value, if any, so that it is not reported as another unknown flag.
                if (equals < 0 && flag.StartsWith('-') && i + 1 < arguments.Count && !arguments[i + 1].StartsWith('-'))
                    i++;
                continue;
            }

            string? value = null;
            if (equals > 0)
                value = argument[(equals + 1)..];
            else if (i + 1 < arguments.Count && !arguments[i + 1].StartsWith("--", StringComparison.Ordinal))
                value = arguments[++i];
            if (!seen.Add(setting))
                problems.Add($"{flag} is specified twice{DescribeRepeatedValue(setting, value)}; specify it only once");
            else if (value is null)
                problems.Add($"{flag} has no value; expected: {setting.Description}");
            else if (string.IsNullOrWhiteSpace(value))
                problems.Add($"{flag} is empty; expected: {setting.Description}");
            else
                _values[setting] = new SettingValue(flag, value, 2);
        }
    }

    /// <summary>
    /// Formats the second value of a flag that was specified twice, for an error message, unless it is a secret or may
    /// contain one, such as a URL with credentials.
    /// </summary>
    private static string DescribeRepeatedValue(Setting setting, string? value) =>
        value is null || setting.IsSecret || value.Contains('@', StringComparison.Ordinal)
            ? string.Empty
            : $", the second time as '{value}'";
}
