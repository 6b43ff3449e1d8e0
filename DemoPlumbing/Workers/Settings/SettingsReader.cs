using System.Globalization;
using AspireElection.AspNetCore;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.DemoPlumbing.Stores;
using AspireElection.Hosting;
using AspireElection.Timing;
using AspireElection.Workers.Output;
using Microsoft.Data.Sqlite;

namespace AspireElection.Workers.Settings;

/// <summary>
/// Reads and validates all settings. Each error is one line that names the flag or variable that the user set.
/// </summary>
internal sealed class SettingsReader
{
    private const int MinSecretLength = 16;

    /// <summary>The stores that the worker supports.</summary>
    private static readonly string[] SupportedStores =
        ["redis", "postgres", "etcd", "kubernetes", "file", "quorum", "memory"];

    private readonly SettingValues _values;
    private readonly List<string> _problems;

    private SettingsReader(SettingValues given, List<string> problems)
    {
        _values = given;
        _problems = problems;
    }

    /// <summary>Returns the settings, or one error line for each invalid setting.</summary>
    public static (WorkerSettings? Settings, IReadOnlyList<string> Problems, bool Help) Read(
        IReadOnlyList<string> arguments,
        Func<string, string?> environment,
        Func<string, string?> appSettings,
        IConfiguration? configuration = null)
    {
        var problems = new List<string>();
        var given = SettingValues.Read(SettingsTable.CommandLine, arguments, environment, appSettings, problems);
        if (given.Help)
            return (null, [], true);
        var settings = new SettingsReader(given, problems).Read(environment, configuration);
        return problems.Count > 0 ? (null, problems, false) : (settings, [], false);
    }

    private WorkerSettings Read(Func<string, string?> environment, IConfiguration? configuration)
    {
        var election = new ElectionOptions { NodeId = DefaultNodeId.FromEnvironment(environment) };
        new OptionsConfiguration(configuration, [LockName]).Configure(LockName, election);
        var applyFlags = ReadElection(election);
        var (urls, urlsSource) = ListenUrls.Read(_values, _problems);
        var store = StoreChoice.Read(_values, SupportedStores, _problems);
        var quorum = QuorumSettings.Read(_values, store, _problems);
        var peer = quorum is null ? null : PeerSlot.ResolveId(quorum, _values[SettingsTable.NodeId], _problems);
        // A quorum node is named after its peer, which it may claim only after the settings have been read.
        if (quorum is not null)
            applyFlags += options => options.NodeId = election.NodeId;

        // Find which of --urls and --port determined the listen URLs; the other may be set but overridden.
        // ASPNETCORE_HTTP_PORTS is excluded, because a container image's default port must not override the peer list.
        var given = new[] { _values[SharedSettings.Urls], _values[SharedSettings.Port] }
            .FirstOrDefault(value => value?.Source == urlsSource);
        var settings = new WorkerSettings
        {
            Store = store,
            GivenLockName = _values[SharedSettings.LockName]?.Text,
            LockName = LockName,
            ApplyTo = applyFlags,
            Election = election,
            LeaseDurationDescription = _values[SettingsTable.LeaseDuration] is { } lease
                ? $"{lease.Source} is '{lease.Shown}'"
                : nameof(ElectionOptions.LeaseDuration),
            StatusLine = ReadBool(SettingsTable.StatusLine) ?? !Console.IsOutputRedirected,
            UseColors = Terminal.SupportsColor && string.IsNullOrEmpty(environment("NO_COLOR")),
            Urls = urls,
            UrlsSource = quorum is not null && given is null ? SharedSettings.Peers.Flag! : urlsSource,
            Address = Parse(
                SettingsTable.Address, AnnouncedAddress.Parse, "host, host:port or http://host:port, such as 10.0.0.7"),
            Hosts = ReadHosts(),
            Sqlite = ReadSqlite(),
            AdminToken = ReadSecret(SettingsTable.AdminToken),
            Quorum = quorum,
            ClaimsPeer = quorum is not null && peer is null,
            HasExplicitUrls = given is not null,
        };
        if (peer is not null && quorum!.Cluster.Ids.Contains(peer))
            PeerSlot.ListenAs(settings, peer, given, _problems);
        return settings;
    }

    private string LockName => _values[SharedSettings.LockName]?.Text ?? SharedSettings.LockName.Default;

    private string? ReadSqlite()
    {
        if (_values[SettingsTable.Sqlite] is not { } given)
            return null;
        try
        {
            return new SqliteConnectionStringBuilder(given.Text).ConnectionString;
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            _problems.Add($"{given.Source} is {ConnectionStrings.InvalidAndRedacted}; allowed: Data Source=FILE");
            return null;
        }
    }

    /// <summary>Returns an action that sets the options that were given, and leaves the others unchanged.</summary>
    private Action<ElectionOptions> ReadElectionFlags()
    {
        Action<ElectionOptions> apply = o => o.NodeId = _values[SettingsTable.NodeId]?.Text ?? o.NodeId;
        Add(ReadInt(SettingsTable.Priority, int.MinValue, int.MaxValue), (o, value) => o.Priority = value);
        Add(ReadDuration(SettingsTable.LeaseDuration), (o, value) => o.LeaseDuration = value);
        Add(ReadDuration(SettingsTable.RenewPeriod), (o, value) => o.RenewPeriod = value);
        Add(ReadDuration(SettingsTable.Margin), (o, value) => o.Margin = value);
        Add(ReadDuration(SettingsTable.DrainLimit), (o, value) => o.DrainLimit = value);
        Add(ReadDuration(SettingsTable.RetryPeriod), (o, value) => o.RetryPeriod = value);
        Add(ReadDuration(SettingsTable.NodeTimeout), (o, value) => o.NodeTimeout = value);
        Add(ReadBool(SettingsTable.Observer), (o, value) => o.Observer = value);
        Add(ReadBool(SettingsTable.ReplaceDead), (o, value) => o.FailoverOnProcessExit = value);
        Add(ReadBool(SettingsTable.ReplaceDisconnected), (o, value) => o.FailoverOnDisconnect = value);
        return apply;

        void Add<T>(T? given, Action<ElectionOptions, T> set)
            where T : struct
        {
            if (given is { } value)
                apply += options => set(options, value);
        }
    }

    /// <summary>Applies the flags to the configured options, validates the result, and returns the flags.</summary>
    private Action<ElectionOptions> ReadElection(ElectionOptions options)
    {
        var problemCount = _problems.Count;
        // The host reports the errors that no flag causes, under the names of the options.
        var configured = ElectionOptionsValidator.Problems(SharedSettings.LockName.Default, options).ToList();
        var applyFlags = ReadElectionFlags();
        applyFlags(options);
        var problemsByIsExplicit = ElectionOptionsValidator.Problems(LockName, options).Except(configured)
            .ToLookup(p => _values[SettingOf(p)] is not null);
        foreach (var problem in problemsByIsExplicit[true])
            AddProblem(problem);
        // Report invalid defaults only if there is no other error, because defaults may be derived from an invalid
        // value.
        if (_problems.Count == problemCount)
        {
            foreach (var problem in problemsByIsExplicit[false])
                AddProblem(problem);
        }

        return applyFlags;
    }

    /// <summary>
    /// Reports a validation error from the library under the name of the corresponding flag or variable.
    /// </summary>
    private void AddProblem(ElectionOptionsProblem problem)
    {
        var setting = SettingOf(problem);
        var (name, value) = _values[setting] is { } given
            ? (given.Source, $"'{given.Shown}'")
            : ($"{setting.Flag} (by default)", problem.Value);
        _problems.Add($"{name} is {value}; allowed: {problem.Allowed}");
    }

    private static Setting SettingOf(ElectionOptionsProblem problem) => problem.Setting switch
    {
        "Election" => SharedSettings.LockName,
        nameof(ElectionOptions.LeaseDuration) => SettingsTable.LeaseDuration,
        nameof(ElectionOptions.RenewPeriod) => SettingsTable.RenewPeriod,
        nameof(ElectionOptions.Margin) => SettingsTable.Margin,
        nameof(ElectionOptions.DrainLimit) => SettingsTable.DrainLimit,
        nameof(ElectionOptions.RetryPeriod) => SettingsTable.RetryPeriod,
        nameof(ElectionOptions.NodeTimeout) => SettingsTable.NodeTimeout,
        _ => SettingsTable.NodeId,
    };

    private TimeSpan? ReadDuration(Setting setting) => Parse(setting, DurationText.Parse, DurationText.Allowed);

    private bool? ReadBool(Setting setting) => Parse(setting, ParseBool, "true or false");

    private int? ReadInt(Setting setting, int min, int max) =>
        Parse(setting, text => ParseInt(text, min, max), $"a whole number from {min} to {max}");

    private HostList ReadHosts()
    {
        if (_values[SettingsTable.Hosts] is not { } given)
            return HostList.None;
        if (HostList.Parse(given.Text) is { } hosts)
            return hosts;
        _problems.Add($"{given.Source} is '{given.Shown}'; allowed: {HostList.Allowed}");
        return HostList.None;
    }

    private string? ReadSecret(Setting setting)
    {
        if (_values[setting] is not { } given)
            return null;
        if (given.Text.Length < MinSecretLength)
            _problems.Add($"{given.Source} has {given.Text.Length} characters; allowed: at least {MinSecretLength}");
        // HTTP headers drop surrounding whitespace, so no client could send an admin token that has any.
        else if (given.Text != given.Text.Trim())
            _problems.Add($"{given.Source} has leading or trailing whitespace; remove it");
        return given.Text;
    }

    private T? Parse<T>(Setting setting, Func<string, T?> parse, string allowed)
        where T : struct
    {
        if (_values[setting] is not { } given)
            return null;
        if (parse(given.Text) is { } value)
            return value;
        _problems.Add($"{given.Source} is '{given.Shown}'; allowed: {allowed}");
        return null;
    }

    private static int? ParseInt(string text, int min, int max) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) &&
            number >= min && number <= max
            ? number
            : null;

    private static bool? ParseBool(string text) => bool.TryParse(text, out var value) ? value : null;
}
