using System.CommandLine;

namespace AspireElection.DemoPlumbing;

/// <summary>Translates the flags of the worker or the page into arguments for its host's configuration.</summary>
internal sealed class CommandLine(string program, IReadOnlyList<Setting> settings)
{
    private static readonly string[] FixedArguments =
    [
        $"--contentRoot={AppContext.BaseDirectory}",
        // Each host that watches its files uses an inotify instance, of which Linux typically allows 128 per user.
        "--hostBuilder:reloadConfigOnChange=false",
    ];

    public static CommandLine Worker { get; } = new("Workers", Setting.OfWorker);

    public static CommandLine Page { get; } = new("Dashboard", Setting.OfPage);

    public string Help => Flags.FormatHelp(Define()) + "Variables without a flag:\n" + string.Concat(
        settings.Except(WithFlag).Select(setting => $"  {setting.Variable,-28} {setting.Description}\n"));

    private IEnumerable<Setting> WithFlag => settings.Where(setting => setting.Flag is not null);

    /// <summary>Reads the arguments of this process, which ends after <c>--help</c> or an invalid setting.</summary>
    public string[] Read(string[] arguments)
    {
        var flags = new Flags(Define(), arguments);
        if (flags.HasHelp)
        {
            Console.Write(Help);
            Environment.Exit(0);
        }

        // Shells and Compose files clear a variable by making it empty.
        foreach (var setting in settings.Where(each => Environment.GetEnvironmentVariable(each.Variable) is ""))
            Environment.SetEnvironmentVariable(setting.Variable, null);

        ExitCodes.ReportInvalidSettings(WithFlag.Select(setting =>
            flags.ValueOf(setting.Flag!) ?? Environment.GetEnvironmentVariable(setting.Variable)));
        return Translate(arguments);
    }

    public string[] Translate(string[] arguments)
    {
        var flags = new Flags(Define(), arguments);
        var given = WithFlag.Where(setting => flags.CountOf(setting.Flag!) > 0).ToList();
        List<string> problems = [.. DescribeUnknown(flags)];
        problems.AddRange(given
            .Where(setting => flags.CountOf(setting.Flag!) > 1 || flags.ValueOf(setting.Flag!) is null)
            .Select(setting => $"{setting.Flag} needs exactly one value: {setting.Description}"));
        if (flags.CountOf("--port") > 0 && flags.CountOf("--urls") > 0)
            problems.Add("--port and --urls are both specified; specify only one of them");
        if (problems.Count > 0)
            throw ExitCodes.InvalidSettings(problems);

        return [.. FixedArguments, .. given.Select(setting => ToArgument(setting, flags.ValueOf(setting.Flag!)!))];
    }

    /// <summary>Unlike its variable, <c>--port</c> overrides the addresses that ASP.NET Core reads.</summary>
    private static string ToArgument(Setting setting, string value) =>
        setting.Flag == "--port" ? $"--urls={ListenUrls.OfLoopback(value)}" : $"--{setting.Key}={value}";

    /// <summary>Names only flags, because any other argument may be a secret.</summary>
    private IEnumerable<string> DescribeUnknown(Flags flags)
    {
        if (flags.Unknown.Count == 0)
            yield break;

        var allowed = string.Join(' ', WithFlag.Select(setting => setting.Flag));
        yield return $"{Flags.NameOf(flags.Unknown[0]) ?? "An argument"} is not a known flag; allowed: {allowed}";
    }

    private Command Define() => Flags.Define(
        program,
        "A flag overrides the environment variable that is shown as its value, which overrides appsettings.json.",
        WithFlag.Select(setting => Flags.WithValue(setting.Flag!, setting.Variable, setting.Description)));
}
