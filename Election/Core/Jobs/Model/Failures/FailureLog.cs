using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about the callbacks for failed runs.</summary>
internal static partial class FailureLog
{
    [LoggerMessage(235, LogLevel.Error,
        "Election '{Election}': the OnJobFailed callback for the run of {Job} for {Time:u} failed, and is not " +
        "called again for it")]
    public static partial void CallbackFailed(
        ILogger logger, string election, string job, DateTimeOffset time, Exception exception);

    [LoggerMessage(236, LogLevel.Error,
        "Election '{Election}': OnJobFailed is not called for further runs while {Count} are waiting for it. Make " +
        "the callback faster, and check the jobs' unfinished runs")]
    public static partial void QueueFull(ILogger logger, string election, int count);

    [LoggerMessage(237, LogLevel.Warning,
        "Election '{Election}': the host stops before OnJobFailed has finished for {Count} runs. Check the jobs' " +
        "unfinished runs")]
    public static partial void Abandoned(ILogger logger, string election, int count);
}
