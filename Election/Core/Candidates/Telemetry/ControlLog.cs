using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about job commands, standby and configuration.</summary>
internal static partial class ControlLog
{
    [LoggerMessage(60, LogLevel.Information, "Election '{Election}': job '{Job}' is paused")]
    public static partial void JobPaused(ILogger logger, string election, string job);

    [LoggerMessage(61, LogLevel.Information, "Election '{Election}': job '{Job}' is disabled by configuration")]
    public static partial void JobDisabled(ILogger logger, string election, string job);

    [LoggerMessage(62, LogLevel.Information, "Election '{Election}': job '{Job}' is resumed")]
    public static partial void JobResumed(ILogger logger, string election, string job);

    [LoggerMessage(63, LogLevel.Information, "Election '{Election}': a run of job '{Job}' was requested")]
    public static partial void RunRequested(ILogger logger, string election, string job);

    [LoggerMessage(64, LogLevel.Warning,
        "Election '{Election}': jobs cannot be paused, resumed or run on request, because the election '{Commands}' " +
        "cannot be read. Check that the store's permissions cover it: {Reason}")]
    public static partial void CommandsUnreadable(ILogger logger, string election, string commands, string reason);

    [LoggerMessage(
        65, LogLevel.Information, "Election '{Election}': this node is on standby, and neither campaigns nor migrates")]
    public static partial void EnteredStandby(ILogger logger, string election);

    [LoggerMessage(66, LogLevel.Information, "Election '{Election}': this node is no longer on standby")]
    public static partial void LeftStandby(ILogger logger, string election);

    [LoggerMessage(67, LogLevel.Warning, "The configuration key '{Key}' is unknown and has no effect. {Advice}")]
    public static partial void UnknownKey(ILogger logger, string key, string advice);

    [LoggerMessage(68, LogLevel.Error,
        "Election '{Election}': the reloaded {Part} are invalid, so their previous values remain in effect: {Problem}")]
    public static partial void InvalidReload(ILogger logger, string election, string part, string problem);

    [LoggerMessage(69, LogLevel.Information, "Election '{Election}': reloaded the changed settings of job '{Job}'")]
    public static partial void JobReloaded(ILogger logger, string election, string job);

    [LoggerMessage(70, LogLevel.Information, "Election '{Election}': stored the command to {Command} job '{Job}'")]
    public static partial void CommandStored(ILogger logger, string election, string command, string job);

    [LoggerMessage(71, LogLevel.Information, "Election '{Election}': accepted the command '{Command}' from {User}")]
    public static partial void CommandAccepted(ILogger logger, string election, string command, string user);

    [LoggerMessage(74, LogLevel.Warning,
        "Election '{Election}': all nodes are on standby, so there is no leader and no job runs")]
    public static partial void AllOnStandby(ILogger logger, string election);
}
