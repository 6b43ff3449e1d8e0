using System.Globalization;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>
/// Binds <see cref="ElectionOptions"/> from configuration. The standard binder would reject <c>15s</c>, read <c>15</c>
/// as days, and stop at the first invalid value.
/// </summary>
internal sealed class OptionsConfiguration(IConfiguration? configuration, IEnumerable<string> elections)
    : IConfigureNamedOptions<ElectionOptions>
{
    private static readonly Setting[] Settings =
    [
        Text(nameof(ElectionOptions.NodeId), (options, value) => options.NodeId = value),
        Text(nameof(ElectionOptions.InstanceId), (options, value) => options.InstanceId = value),
        Text(nameof(ElectionOptions.EnvironmentName), (options, value) => options.EnvironmentName = value),
        new(
            nameof(ElectionOptions.Address),
            "an absolute http or https URL without a password",
            text => Uri.TryCreate(text, UriKind.Absolute, out var url) &&
                url is { Scheme: "http" or "https", UserInfo: "" },
            (options, text) => options.Address = () => text),
        new(
            nameof(ElectionOptions.Priority),
            "an integer",
            text => int.TryParse(text, CultureInfo.InvariantCulture, out _),
            (options, text) => options.Priority = int.Parse(text, CultureInfo.InvariantCulture)),
        Flag(nameof(ElectionOptions.Observer), (options, value) => options.Observer = value),
        Flag(nameof(ElectionOptions.Standby), (options, value) => options.Standby = value),
        Flag(nameof(ElectionOptions.WaitForMigrations), (options, value) => options.WaitForMigrations = value),
        Duration(nameof(ElectionOptions.LeaseDuration), (options, value) => options.LeaseDuration = value),
        Duration(nameof(ElectionOptions.RenewPeriod), (options, value) => options.RenewPeriod = value),
        Duration(nameof(ElectionOptions.Margin), (options, value) => options.Margin = value),
        Duration(nameof(ElectionOptions.RetryPeriod), (options, value) => options.RetryPeriod = value),
        Duration(nameof(ElectionOptions.DrainLimit), (options, value) => options.DrainLimit = value),
        Duration(nameof(ElectionOptions.StarvationLimit), (options, value) => options.StarvationLimit = value),
        Duration(nameof(ElectionOptions.NodeTimeout), (options, value) => options.NodeTimeout = value),
        Flag(nameof(ElectionOptions.FailoverOnProcessExit), (options, value) => options.FailoverOnProcessExit = value),
        Flag(nameof(ElectionOptions.FailoverOnDisconnect), (options, value) => options.FailoverOnDisconnect = value),
        Flag(nameof(ElectionOptions.ElectionAttributes), (options, value) => options.ElectionAttributes = value),
        Flag(nameof(ElectionOptions.WarmUp), (options, value) => options.WarmUp = value),
        Flag(nameof(ElectionOptions.DisableHealthChecks), (options, value) => options.DisableHealthChecks = value),
        Flag(nameof(ElectionOptions.DisableMetrics), (options, value) => options.DisableMetrics = value),
        Flag(nameof(ElectionOptions.DisableTracing), (options, value) => options.DisableTracing = value),
    ];

    public static IEnumerable<string> Keys => Settings.Select(setting => setting.Key);

    public void Configure(ElectionOptions options) => Configure(Options.DefaultName, options);

    public void Configure(string? name, ElectionOptions options)
    {
        var sections = ElectionSections.Of(configuration, name ?? Options.DefaultName, elections);
        foreach (var setting in Settings)
        {
            if (sections.Find(setting.Key) is not { } value)
                continue;
            if (setting.IsValid(value.Text))
            {
                setting.Set(options, value.Text);
                continue;
            }

            // An invalid address may contain a password.
            var shown = setting.Key == nameof(options.Address) && value.Text.Contains('@', StringComparison.Ordinal)
                ? value with { Text = $"***{value.Text[value.Text.LastIndexOf('@')..]}" }
                : value;
            options.ConfigurationProblems = [.. options.ConfigurationProblems, shown.Problem(setting.Allowed)];
        }
    }

    private static Setting Text(string key, Action<ElectionOptions, string> set) =>
        new(key, "any text", static _ => true, set);

    private static Setting Flag(string key, Action<ElectionOptions, bool> set) => new(
        key,
        ConfiguredValue.AllowedBooleans,
        static text => bool.TryParse(text, out _),
        (options, text) => set(options, bool.Parse(text)));

    private static Setting Duration(string key, Action<ElectionOptions, TimeSpan> set) => new(
        key,
        DurationText.Allowed,
        static text => DurationText.Parse(text) is not null,
        (options, text) => set(options, DurationText.Parse(text)!.Value));

    private sealed record Setting(
        string Key, string Allowed, Func<string, bool> IsValid, Action<ElectionOptions, string> Set);
}
