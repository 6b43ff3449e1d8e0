using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about partitioned services and jobs.</summary>
internal static partial class PartitionLog
{
    [LoggerMessage(
        90, LogLevel.Information, "Election '{Election}': this node owns {Owned} of {Count} partitions of '{Service}'")]
    public static partial void Owns(ILogger logger, string election, string service, int owned, int count);

    [LoggerMessage(
        91, LogLevel.Debug, "Election '{Election}': acquired partition '{Partition}' of '{Service}' in term {Term}")]
    public static partial void Acquired(ILogger logger, string election, string service, string partition, long term);

    [LoggerMessage(92, LogLevel.Error, "Election '{Election}': this node runs no partitions of '{Service}': {Reason}")]
    public static partial void Refused(ILogger logger, string election, string service, string reason);

    [LoggerMessage(93, LogLevel.Error,
        "Election '{Election}': the key source of '{Service}' failed, so the keys stay as they were")]
    public static partial void KeySourceFailed(ILogger logger, string election, string service, Exception exception);

    [LoggerMessage(94, LogLevel.Error,
        "Election '{Election}': the store lost the plan of '{Service}', and probably its checkpoints and job " +
        "states. The plan was re-created, and partitions with an unknown owner wait {Seconds:0.#} s")]
    public static partial void PlanLost(ILogger logger, string election, string service, double seconds);

    [LoggerMessage(95, LogLevel.Warning,
        "Election '{Election}': this node cannot report or acquire partitions of '{Service}': {Reason}")]
    public static partial void Unavailable(ILogger logger, string election, string service, string reason);

    [LoggerMessage(96, LogLevel.Warning, "Election '{Election}': '{Service}': {Problem}")]
    public static partial void Shortage(ILogger logger, string election, string service, string problem);

    [LoggerMessage(97, LogLevel.Warning,
        "Election '{Election}': this node lost {Count} partitions of '{Service}' without a handover, because it " +
        "could not renew their leases")]
    public static partial void Lost(ILogger logger, string election, string service, int count);

    [LoggerMessage(161, LogLevel.Error,
        "Election '{Election}': the writes of partitions of '{Service}' are refused although this node owns them, " +
        ElectionLog.FencedOutAdvice)]
    public static partial void FencedOut(ILogger logger, string election, string service);

    [LoggerMessage(162, LogLevel.Warning,
        "Election '{Election}': the resignation could not be stored, so partitions that are fenced out keep their " +
        "terms. If there are any, make the leader resign again: {Reason}")]
    public static partial void ResignationNotStored(ILogger logger, string election, string reason);

    [LoggerMessage(180, LogLevel.Information,
        "Election '{Election}': the partitions of '{Service}' do not start on this node yet, because {Reason}")]
    public static partial void Waits(ILogger logger, string election, string service, string reason);

    [LoggerMessage(181, LogLevel.Information,
        "Election '{Election}': '{Job}' does not start on the leader while nodes of another build run partitions of " +
        "that name")]
    public static partial void LeaderWorkWaits(ILogger logger, string election, string job);

    [LoggerMessage(264, LogLevel.Warning,
        "Election '{Election}': {Count} keys of '{Job}' were removed, and the store has no room to track them. Their " +
        "unfinished runs, if any, are hidden until the keys are returned again")]
    public static partial void RemovalsUntracked(ILogger logger, string election, string job, int count);

    [LoggerMessage(98, LogLevel.Error, "Election '{Election}': updating the partitions of '{Service}' failed")]
    public static partial void TickFailed(ILogger logger, string election, string service, Exception exception);
}
