using System.Net;
using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>
/// Log messages of the election. Transitions are logged at Information, renewals at Debug and store errors at Warning.
/// </summary>
internal static partial class ElectionLog
{
    public const string FencedOutAdvice =
        "because another election has written a later fence, as after a wrong connection string or a restored copy. "
        + "Stop the other election, and then make the leader resign";

    public const int WorkOutlivesTermId = 9, LedgerUnreadableId = 38;

    [LoggerMessage(1, LogLevel.Information, "Election '{Election}': {Node} became leader with term {Term}")]
    public static partial void BecameLeader(ILogger logger, string node, string election, long term);

    [LoggerMessage(2, LogLevel.Information, "Election '{Election}': {Node} lost leadership of term {Term}: {Reason}")]
    public static partial void LostLeadership(ILogger logger, string node, string election, long term, string reason);

    [LoggerMessage(3, LogLevel.Information,
        "Election '{Election}': another node, {Leader}, is the leader with term {Term}")]
    public static partial void NewLeader(ILogger logger, string leader, string election, long term);

    [LoggerMessage(4, LogLevel.Debug, "Election '{Election}': renewed the lease of term {Term}")]
    public static partial void Renewed(ILogger logger, string election, long term);

    [LoggerMessage(5, LogLevel.Debug,
        "Election '{Election}': the lease renewal of term {Term} was not confirmed; "
        + "this node steps down in {Left:0} ms unless a retry succeeds: {Reason}")]
    public static partial void RenewalUnknown(ILogger logger, string election, long term, double left, string? reason);

    [LoggerMessage(6, LogLevel.Warning,
        "Election '{Election}': the {Store} store is unavailable: {Trouble}",
        EventName = "StoreIsAway")]
    public static partial void StoreUnavailable(ILogger logger, string store, string election, string trouble);

    [LoggerMessage(7, LogLevel.Warning,
        "Election '{Election}': the {Store} store has been unavailable for {Seconds:0} s: {Trouble}",
        EventName = "StoreIsStillAway")]
    public static partial void StoreStillUnavailable(
        ILogger logger, string store, string election, double seconds, string trouble);

    [LoggerMessage(8, LogLevel.Information,
        "Election '{Election}': the {Store} store is available again after {Seconds:0.0} s",
        EventName = "StoreIsBack")]
    public static partial void StoreRecovered(ILogger logger, string store, string election, double seconds);

    [LoggerMessage(WorkOutlivesTermId, LogLevel.Warning,
        "Election '{Election}': work of term {Term} is still running after the drain limit of {Seconds:0.0} s: {Work}. "
        + "If it is not waiting for the network, check that it observes its cancellation token, or raise DrainLimit")]
    public static partial void WorkOutlivesTerm(
        ILogger logger, string election, long term, double seconds, string work);

    [LoggerMessage(163, LogLevel.Error,
        "Election '{Election}': {Work} is still running {Seconds:0.#} s after it was canceled, so the host stops with "
        + "exit code 1. Make it observe its cancellation token, or raise HostOptions.ShutdownTimeout")]
    public static partial void WorkHangs(ILogger logger, string election, string work, double seconds);

    [LoggerMessage(164, LogLevel.Error,
        "Election '{Election}': only the exit of the process can end {Work}, but {Obstacle}. The node gives up the "
        + "lease, so that work may overlap with the next leader's. Add the election to a host, and start that with "
        + "RunAsync")]
    public static partial void ExitFailed(ILogger logger, string election, string work, string obstacle);

    [LoggerMessage(10, LogLevel.Error, "Election '{Election}': the leader's work failed in term {Term}")]
    public static partial void WorkFailed(ILogger logger, string election, long term, Exception exception);

    [LoggerMessage(11, LogLevel.Error, "Election '{Election}': a callback failed")]
    public static partial void CallbackFailed(ILogger logger, string election, Exception exception);

    [LoggerMessage(12, LogLevel.Warning,
        "Election '{Election}': the lease of term {Term} could not be released and will expire instead: {Reason}")]
    public static partial void ReleaseFailed(ILogger logger, string election, long term, string? reason);

    [LoggerMessage(13, LogLevel.Warning,
        "The wall clock of this host jumped by {Seconds:0.000} s relative to its boot clock; "
        + "renewing the lease immediately")]
    public static partial void ClockJumped(ILogger logger, double seconds);

    [LoggerMessage(14, LogLevel.Information, "Election '{Election}': job '{Job}' ended in term {Term}: {Outcome}")]
    public static partial void JobEnded(ILogger logger, string job, string election, long term, string outcome);

    [LoggerMessage(15, LogLevel.Error,
        "Election '{Election}': job '{Job}' failed in term {Term} (scheduled time: {ScheduledTime})")]
    public static partial void JobFailed(
        ILogger logger, string job, string election, long term, string scheduledTime, Exception exception);

    [LoggerMessage(16, LogLevel.Warning, "Election '{Election}': the state of job '{Job}' could not be written")]
    public static partial void JobStateNotWritten(ILogger logger, string job, string election, Exception? exception);

    [LoggerMessage(
        LedgerUnreadableId,
        LogLevel.Error,
        "Election '{Election}': no job or hosted service starts until the ledger can be read: {Reason}")]
    public static partial void LedgerUnreadable(ILogger logger, string election, string reason);

    [LoggerMessage(17, LogLevel.Debug, "Election '{Election}': job '{Job}' ended in term {Term}: {Outcome}")]
    public static partial void JobEndedQuietly(ILogger logger, string job, string election, long term, string outcome);

    [LoggerMessage(18, LogLevel.Error,
        "Election '{Election}': the campaign failed unexpectedly and restarts after one lease duration",
        EventName = "CampaignBroke")]
    public static partial void CampaignFailed(ILogger logger, string election, Exception exception);

    [LoggerMessage(19, LogLevel.Error,
        "Election '{Election}': calls to the {Store} store did not complete within {Seconds:0.0} s of being canceled; "
        + "shutdown continues without them")]
    public static partial void StoreHangs(
        ILogger logger, string store, string election, double seconds, Exception exception);

    [LoggerMessage(20, LogLevel.Information,
        "Election '{Election}': {Node} is campaigning on the {Store} store. Guarantee: {Promise}",
        EventName = "Stands")]
    public static partial void CampaignStarted(
        ILogger logger, string node, string election, string store, string promise);

    [LoggerMessage(21, LogLevel.Warning,
        "Election '{Election}': the {Store} store lost the lease of term {Term} while it was still valid for "
        + "{Left:0} ms, so there may have been two leaders. Check whether the store was flushed, restored or replaced, "
        + "or the leader's session was terminated",
        EventName = "StoreBrokeItsWord")]
    public static partial void StoreLostLease(ILogger logger, string store, string election, long term, double left);

    [LoggerMessage(22, LogLevel.Warning,
        "Election '{Election}': the start of term {Term} could not be recorded and will be missing from the history")]
    public static partial void HistoryNotWritten(ILogger logger, string election, long term, Exception exception);

    [LoggerMessage(23, LogLevel.Debug, "Election '{Election}': the reason why term {Term} ended could not be recorded")]
    public static partial void NoteNotWritten(ILogger logger, string election, long term, Exception exception);

    [LoggerMessage(24, LogLevel.Information,
        "Election '{Election}': the process of leader {Node} has exited; "
        + "released the lease of term {Term} without waiting for it to expire",
        EventName = "ReplacesDead")]
    public static partial void FailoverOnProcessExit(ILogger logger, string node, string election, long term);

    [LoggerMessage(25, LogLevel.Warning,
        "Election '{Election}': the connection to the {Store} store that holds term {Term} has closed; "
        + "stepping down because another node may take over")]
    public static partial void Disconnected(ILogger logger, string store, string election, long term);

    [LoggerMessage(26, LogLevel.Warning,
        "Election '{Election}': the connection of leader {Node} has closed; "
        + "releasing the lease of term {Term} without waiting for it to expire",
        EventName = "ReplacesDisconnected")]
    public static partial void FailoverOnDisconnect(ILogger logger, string node, string election, long term);

    [LoggerMessage(27, LogLevel.Warning,
        "Election '{Election}': failover on disconnect is unavailable, "
        + "so a disconnected leader is replaced only after its lease expires: {Trouble}",
        EventName = "CannotReplace")]
    public static partial void FailoverOnDisconnectUnavailable(ILogger logger, string election, string trouble);

    [LoggerMessage(28, LogLevel.Warning,
        "Election '{Election}': the previous leader {Before} {Ending}; {Node} acquired a new lease with term {Term}. "
        + "There was no leader for {Gap}")]
    public static partial void TookOver(
        ILogger logger, string before, string ending, string node, string election, long term, string gap);

    [LoggerMessage(39, LogLevel.Warning,
        "Election '{Election}': a guarantee of the {Store} store is weaker than documented: {Reason}")]
    public static partial void GuaranteeWeakened(ILogger logger, string election, string store, string reason);

    [LoggerMessage(56, LogLevel.Warning, "Election '{Election}': queued work waits for {Threads} threads. {Advice}")]
    public static partial void PoolStarved(ILogger logger, string election, int threads, string advice);

    [LoggerMessage(86, LogLevel.Warning,
        "Election '{Election}': busy work is not protected. It fills the thread pool, "
        + "and the lease could not be renewed from a dedicated thread: {Reason}")]
    public static partial void BusyWorkUnprotected(ILogger logger, string election, string reason);

    [LoggerMessage(80, LogLevel.Information,
        "Election '{Election}': more than one process has used the node ID {Node}; logs show this one as {Label}")]
    public static partial void NodeIdShared(ILogger logger, string election, string node, string label);

    [LoggerMessage(81, LogLevel.Warning,
        "The Aspire AppHost at {Endpoint} is unavailable, so its dashboard shows no role; retrying: {Reason}")]
    public static partial void AppHostUnavailable(ILogger logger, EndPoint endpoint, string reason);

    [LoggerMessage(82, LogLevel.Warning, "The Aspire dashboard cannot show the role of this replica: {Reason}")]
    public static partial void AppHostSettingsInvalid(ILogger logger, string reason);

    [LoggerMessage(160, LogLevel.Error,
        "Election '{Election}': the writes of term {Term} are refused although this node leads, " + FencedOutAdvice)]
    public static partial void FencedOut(ILogger logger, string election, long term);

    [LoggerMessage(59, LogLevel.Error,
        "Election '{Election}': the {Store} store denies this node access: {Reason}")]
    public static partial void AccessDenied(ILogger logger, string store, string election, string reason);

    [LoggerMessage(
        34, LogLevel.Warning, "Election '{Election}': {Node} resigns so that another node can lead, because {Reason}")]
    public static partial void Yielding(ILogger logger, string node, string election, string reason);
}
