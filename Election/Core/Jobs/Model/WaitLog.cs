using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>Logs why a wait for a job is blocked: whenever the reason changes, and periodically as a warning.</summary>
internal sealed class WaitLog(string job, string election, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly long _startedAt = clock.GetTimestamp();
    private long _warnAt = clock.After(FirstWarning);
    private string? _reason;

    /// <param name="reason">Why the wait is blocked.</param>
    /// <param name="advice">Added to the warning, because only a long wait needs it.</param>
    public void Report(string reason, string? advice = null)
    {
        if (clock.GetTimestamp() >= _warnAt)
        {
            _warnAt = clock.After(WarningInterval);
            var text = advice is null ? reason : $"{reason}. {advice}";
            JobLog.StillWaiting(logger, job, election, clock.GetElapsedTime(_startedAt).TotalSeconds, text);
        }
        else if (reason != _reason)
        {
            JobLog.Waiting(logger, job, election, reason);
        }

        _reason = reason;
    }

    /// <summary>Describes a job that another node runs.</summary>
    public static string StatusOf(JobState? state) => state switch
    {
        { Status: LeaderJobStatus.Running } => $"it is running on {state.LastNode}",
        { Status: LeaderJobStatus.Failed } => $"it failed on {state.LastNode}: {state.LastError}",
        { Plan.Current.DroppedAs: { } outcome } => $"its run was {outcome}; request another",
        _ => "it has not succeeded yet",
    };
}
