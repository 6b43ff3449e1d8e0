using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about schedules, hosted services, waits and migrations.</summary>
internal static partial class JobLog
{
    public const int HeldId = 53;
    public const int RetriesExhaustedId = 72;
    public const int MissedId = 84;
    public const int CanceledId = 85;
    public const int MissedRunsId = 87;
    public const int ServiceLoopEndedId = 88;
    public const int RecordUnreadableId = 176;
    public const int OccurrencesListedId = 283;
    public const int KeyZoneUnknownId = 284;

    [LoggerMessage(
        29,
        LogLevel.Error,
        "Election '{Election}': the schedule of job '{Job}' could not be read; '{Schedule}' remains in effect")]
    public static partial void InvalidSchedule(
        ILogger logger, string job, string election, string schedule, Exception exception);

    [LoggerMessage(32, LogLevel.Information, "Election '{Election}': waiting for job '{Job}': {Reason}")]
    public static partial void Waiting(ILogger logger, string job, string election, string reason);

    [LoggerMessage(
        33, LogLevel.Warning, "Election '{Election}': still waiting for job '{Job}' after {Seconds:0} s: {Reason}")]
    public static partial void StillWaiting(ILogger logger, string job, string election, double seconds, string reason);

    [LoggerMessage(35, LogLevel.Information, "Election '{Election}': created the missing database '{Database}'")]
    public static partial void DatabaseCreated(ILogger logger, string election, string database);

    [LoggerMessage(36, LogLevel.Information, "Election '{Election}': applied the SQL migration {File}")]
    public static partial void SqlFileApplied(ILogger logger, string election, string file);

    [LoggerMessage(
        37,
        LogLevel.Warning,
        "Election '{Election}': no SQL migrations were found. Check that the build copies or embeds the .sql files")]
    public static partial void NoSqlFiles(ILogger logger, string election);

    [LoggerMessage(262, LogLevel.Warning,
        "Election '{Election}': the success of the migration step {Step} is recorded only in the store, so it runs " +
        "again if the store loses its data. Its database has refused to record it: {Reason}")]
    public static partial void StepOnlyInStore(ILogger logger, string election, string step, string reason);

    [LoggerMessage(263, LogLevel.Information,
        "Election '{Election}': job '{Job}' gives up its occurrence at {ScheduledTime:O}, because its schedule was " +
        "edited and the same date already has a run")]
    public static partial void GivenUp(ILogger logger, string election, string job, DateTimeOffset scheduledTime);

    [LoggerMessage(OccurrencesListedId, LogLevel.Warning,
        "Election '{Election}': job '{Job}' has listed occurrences that do not run by themselves. {Reason}")]
    public static partial void OccurrencesListed(ILogger logger, string election, string job, string reason);

    [LoggerMessage(KeyZoneUnknownId, LogLevel.Error,
        "Election '{Election}': job '{Job}' does not run for this key. {Reason}")]
    public static partial void KeyZoneUnknown(ILogger logger, string election, string job, string reason);

    [LoggerMessage(116, LogLevel.Warning,
        "Election '{Election}': the database's types could not be reloaded, so those that a migration has created " +
        "may be unusable until a retry succeeds: {Reason}")]
    public static partial void TypesNotReloaded(ILogger logger, string election, string reason);

    [LoggerMessage(138, LogLevel.Warning,
        "Election '{Election}': the caches are not reloaded after the migrations, so run their jobs once this is " +
        "fixed: {Reason}")]
    public static partial void CachesNotReloaded(ILogger logger, string election, string reason);

    [LoggerMessage(HeldId, LogLevel.Warning,
        "Election '{Election}': {Crashes} nodes in a row failed while running '{Job}', which may have caused that. " +
        "It does not start for {Seconds:0.#} s")]
    public static partial void Held(ILogger logger, string election, string job, int crashes, double seconds);

    [LoggerMessage(RetriesExhaustedId, LogLevel.Warning,
        "Election '{Election}': '{Job}' has failed {Attempts} times in a row, and is not retried again")]
    public static partial void RetriesExhausted(ILogger logger, string election, string job, int attempts);

    [LoggerMessage(175, LogLevel.Error,
        "Election '{Election}': the scheduler of {Jobs} failed, and restarts in {Seconds:0.#} s")]
    public static partial void SchedulerFailed(
        ILogger logger, string election, string jobs, double seconds, Exception exception);

    [LoggerMessage(76, LogLevel.Warning, "Election '{Election}': {Problem}")]
    public static partial void Unhealthy(ILogger logger, string election, string problem);

    [LoggerMessage(77, LogLevel.Information, "Election '{Election}': '{Job}' has no problem any more")]
    public static partial void Recovered(ILogger logger, string election, string job);

    [LoggerMessage(117, LogLevel.Information,
        "Election '{Election}': this node no longer runs the work of '{Job}' that had a problem, which may continue " +
        "on another node")]
    public static partial void ProblemMoved(ILogger logger, string election, string job);

    [LoggerMessage(78, LogLevel.Warning, "Election '{Election}': no node runs {Jobs}. {Advice}")]
    public static partial void LeaderLacksWork(ILogger logger, string election, string jobs, string advice);

    [LoggerMessage(79, LogLevel.Error,
        "Election '{Election}': the store has lost the job states of {Jobs}. Once jobs run again, and runs that " +
        "were due may be missing. Check the store's persistence and eviction settings")]
    public static partial void StatesLost(ILogger logger, string election, string jobs);

    [LoggerMessage(83, LogLevel.Warning, "Election '{Election}': the state of the work could not be reported")]
    public static partial void CheckFailed(ILogger logger, string election, Exception exception);

    [LoggerMessage(MissedId, LogLevel.Warning,
        "Election '{Election}': job '{Job}' missed its run of {Time:u}, which may start only within {Window}")]
    public static partial void Missed(
        ILogger logger, string election, string job, DateTimeOffset time, TimeSpan window);

    [LoggerMessage(MissedRunsId, LogLevel.Warning,
        "Election '{Election}': job '{Job}' missed {Count} of its runs, the latest for {Time:u}. A cron job lists " +
        "them in UnfinishedRuns. Further misses within a minute, also of other partitions, are not logged")]
    public static partial void MissedRuns(ILogger logger, string election, string job, int count, DateTimeOffset time);

    [LoggerMessage(ServiceLoopEndedId, LogLevel.Warning,
        "Election '{Election}': service '{Job}' returned from ExecuteAsync after {Seconds:0} s, although it was not " +
        "stopped, and is not restarted. If its loop has ended by mistake, pause and resume it")]
    public static partial void ServiceLoopEnded(ILogger logger, string election, string job, double seconds);

    [LoggerMessage(CanceledId, LogLevel.Warning,
        "Election '{Election}': the run of job '{Job}' for {Time:u} was canceled by {User}")]
    public static partial void Canceled(ILogger logger, string election, string job, DateTimeOffset time, string user);

    [LoggerMessage(RecordUnreadableId, LogLevel.Error, "Election '{Election}': job '{Job}' does not run: {Reason}")]
    public static partial void RecordUnreadable(ILogger logger, string election, string job, string reason);

    [LoggerMessage(111, LogLevel.Warning,
        "Election '{Election}': service '{Job}' could not be stopped after an incomplete start, so what it has " +
        "begun may still run. Make its stop methods accept that state")]
    public static partial void IncompleteStartNotStopped(ILogger logger, string election, string job, Exception error);

    [LoggerMessage(112, LogLevel.Information, "Election '{Election}': starting services in term {Term}: {Services}")]
    public static partial void StartingServices(ILogger logger, string election, long term, List<string> services);
}
