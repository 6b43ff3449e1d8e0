using AspireElection.AspNetCore.Admin;
using AspireElection.Timing;

namespace AspireElection.AppHost;

/// <summary>
/// Validates the settings that the workers and the election page inherit from the AppHost's environment. An invalid
/// value would make each of them exit, and the workers would be restarted every few seconds indefinitely.
/// </summary>
internal static class InheritedSettings
{
    /// <summary>
    /// The duration settings whose format the AppHost checks. The workers validate how the durations relate to each
    /// other.
    /// </summary>
    private static readonly string[] s_durations =
        ["LEASE_DURATION", "RENEW_PERIOD", "LEASE_MARGIN", "DRAIN_LIMIT", "RETRY_PERIOD", "NODE_TIMEOUT"];

    private static readonly string[] s_tokens = [AdminAccess.WorkersVariable, AdminAccess.PageVariable];

    /// <summary>
    /// Throws an exception with one line per invalid setting, using the same messages as the workers.
    /// </summary>
    public static void ValidateInheritedSettings(this IDistributedApplicationBuilder builder)
    {
        // An empty variable counts as unset.
        var configured = s_durations.Concat(s_tokens)
            .Select(name => (Name: name, Value: builder.Configuration[name]))
            .Where(setting => !string.IsNullOrEmpty(setting.Value));
        var errors = configured.Select(setting => GetError(setting.Name, setting.Value!)).OfType<string>().ToList();
        if (errors.Count > 0) throw new DistributedApplicationException(string.Join(Environment.NewLine, errors));
    }

    private static string? GetError(string name, string value) => s_tokens.Contains(name)
        ? AdminTokenRule.Validate(name, value, name == AdminAccess.WorkersVariable)
        : DurationText.Parse(value) is null
            ? $"{name} is '{value.ReplaceLineEndings(" ")}'; allowed: {DurationText.Allowed}"
            : null;
}
