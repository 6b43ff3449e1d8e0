namespace AspireElection.DemoPlumbing.Settings;

/// <summary>The raw value of a setting and its source.</summary>
/// <param name="Source">The flag or variable, spelled as the user supplied it.</param>
/// <param name="Text">The setting's unparsed value.</param>
/// <param name="Precedence">
/// The precedence of the source: 2 for a flag, 1 for the environment, 0 for appsettings.json.
/// </param>
internal sealed record SettingValue(string Source, string Text, int Precedence)
{
    /// <summary>The value as an error message may show it.</summary>
    public string Shown => Flags.Redact(Text);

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

    private SettingValues(bool help) => Help = help;

    /// <summary>Whether the arguments include a help flag.</summary>
    public bool Help { get; }

    public SettingValue? this[Setting setting] => _values.GetValueOrDefault(setting);

    public static SettingValues Read(
        SettingFlags known,
        IReadOnlyList<string> arguments,
        Func<string, string?> environment,
        Func<string, string?> appSettings,
        List<string> problems)
    {
        var flags = known.Parse(arguments);
        problems.AddRange(known.DescribeUnknown(flags));
        var values = new SettingValues(flags.HasHelp);
        foreach (var setting in known.Settings)
        {
            // An empty variable counts as unset, because that is how shells and Compose files clear one.
            if (environment(setting.Variable) is { Length: > 0 } variable)
                values._values[setting] = new SettingValue(setting.Variable, variable, 1);
            else if (appSettings(setting.Key) is { Length: > 0 } text)
                values._values[setting] = new SettingValue($"{setting.Key} in appsettings.json", text, 0);
            if (setting.Flag is { } flag && ReadFlag(flags, flag, setting.Description, problems) is { } value)
                values._values[setting] = new SettingValue(flag, value, 2);
        }

        return values;
    }

    private static string? ReadFlag(Flags flags, string flag, string expected, List<string> problems)
    {
        var count = flags.CountOf(flag);
        if (count == 1 && flags.ValueOf(flag) is { } value)
            return value;

        if (count == 1)
            problems.Add($"{flag} has no value; expected: {expected}");
        else if (count > 1)
            problems.Add($"{flag} is specified twice; specify it only once");
        return null;
    }
}
