using System.CommandLine;

namespace AspireElection.DemoPlumbing.Settings;

/// <summary>The command line of an application with the given settings, and its help text.</summary>
internal sealed class SettingFlags(string program, string description, IReadOnlyList<Setting> settings)
{
    public IReadOnlyList<Setting> Settings => settings;

    /// <summary>The output of <c>--help</c>, in which the value of each flag is named after its variable.</summary>
    public string Help => Flags.FormatHelp(Define()) + "Variables without a flag:\n" + string.Concat(
        settings.Where(setting => setting.Flag is null).Select(each => $"  {each.Variable,-28} {each.HelpText}\n"));

    private IEnumerable<Setting> WithFlag => settings.Where(setting => setting.Flag is not null);

    public Flags Parse(IReadOnlyList<string> arguments) => new(Define(), arguments);

    /// <summary>Returns an error for each unknown argument. It never shows a value, which may be a secret.</summary>
    public IEnumerable<string> DescribeUnknown(Flags flags)
    {
        var allowed = $"allowed: {string.Join(' ', WithFlag.Select(setting => setting.Flag))}";
        var mayBeValue = false;
        foreach (var argument in flags.Unknown)
        {
            var isValue = mayBeValue && !argument.StartsWith("--", StringComparison.Ordinal);
            var name = isValue ? null : Flags.NameOf(argument);
            if (name is not null)
                yield return $"{name} is not a known flag; {allowed}";
            else if (!isValue)
                yield return $"An argument is neither a flag nor the value of one; {allowed}";
            mayBeValue = name == argument;
        }
    }

    private Command Define() => Flags.Define(
        program, description, WithFlag.Select(each => Flags.WithValue(each.Flag!, each.Variable, each.HelpText)));
}
