using AspireElection.Jobs;

namespace AspireElection;

// The commands for the past occurrences of a cron job.
public partial interface ILeaderElection
{
    /// <summary>
    /// Runs one occurrence of a cron job again, with the same <see cref="JobContext.ScheduledTime"/>, if it is
    /// unfinished. Of a partitioned job, only the partitions that list it run. Any node can call it, and
    /// retries of different times do not replace each other.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the command is stored. The retry starts when no other run of the job is in progress or
    /// due, even if the job is paused or its <see cref="JobSchedule.StartWithin"/> window has passed. An earlier
    /// occurrence gets one attempt, whose outcome does not affect the job's health. The latest occurrence continues as
    /// after <see cref="RunJobAsync"/>.
    /// </para>
    /// <para>
    /// Retries run in order, and a job that is always due never starts one. An interrupted retry is repeated, unless
    /// the job has <see cref="JobRetry.Never"/> or three nodes have crashed during it. The outcome of an earlier
    /// occurrence changes <c>UnfinishedRuns</c> and <c>LastRuns</c>, but not the job's backoff, <c>LastError</c> or
    /// <c>LastSuccess</c>.
    /// </para>
    /// <para>
    /// For a partitioned job, the call reads every partition's state, and each retry counts toward
    /// <c>MaxConcurrentRuns</c>. It omits paused keys. To retry one, name it in <see cref="RetryUnfinishedRunsAsync"/>.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="scheduledTime">The <see cref="PastRun.ScheduledTime"/> of an unfinished run, in any offset.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <returns>
    /// False if the stored states show that there is nothing to retry. True if there is, or if only the job's next
    /// leader or owner can determine that.
    /// </returns>
    /// <exception cref="ArgumentException">
    /// The job is unknown or has no cron schedule, or the time is in the future.
    /// </exception>
    /// <exception cref="InvalidOperationException">The job is disabled, or 100 other retries wait.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task<bool> RetryJobAsync(string job, DateTimeOffset scheduledTime, CancellationToken cancellationToken = default);

    /// <summary>
    /// Runs any past occurrence of a cron job, with that <see cref="JobContext.ScheduledTime"/>, even if it has already
    /// succeeded or precedes the job's first run. Any node can call it.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the command is stored. The run waits, starts and is repeated after an interruption like a
    /// retry by <see cref="RetryJobAsync"/>. If it fails, it is listed in <see cref="JobState.UnfinishedRuns"/>.
    /// </para>
    /// <para>
    /// For a partitioned job, only the keys that were due at that time in their own time zones run. The call omits
    /// the keys that are paused or did not exist at the occurrence, unless it names one. Restoring a backup of the
    /// store can drop or repeat the request.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="scheduledTime">An occurrence of the job's or the key's current schedule, in any offset.</param>
    /// <param name="key">The key of the only partition to run, or null for the whole job.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <exception cref="ArgumentException">
    /// The job or key is unknown, the job has no cron schedule, or the time is not one of its past occurrences.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The job is disabled, its key source fails, the key's time zone is unknown, or 100 other occurrences wait.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task RunOccurrenceAsync(
        string job, DateTimeOffset scheduledTime, string? key = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Does what <see cref="RunJobAsync"/> does or, with a time, <see cref="RunOccurrenceAsync"/>, and returns the keys
    /// of a partitioned job that it has omitted.
    /// </summary>
    /// <param name="job">The name of the job.</param>
    /// <param name="scheduledTime">A past occurrence of the job's current schedule, or null to run it now.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <inheritdoc cref="RunOccurrenceAsync" path="/exception"/>
    Task<RunSelection> RunAllPartitionsAsync(
        string job, DateTimeOffset? scheduledTime = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes an occurrence from a cron job's <see cref="JobState.UnfinishedRuns"/> without running it. The job's
    /// history and health do not change. Any node can call it.
    /// </summary>
    /// <remarks>
    /// The call returns when the command is stored. The job applies it within
    /// <see cref="ElectionOptions.RetryPeriod"/>, or when its run in progress has ended.
    /// </remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="scheduledTime">The <see cref="PastRun.ScheduledTime"/> of an unfinished run, in any offset.</param>
    /// <param name="key">The key of one partition, or null for the whole job.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <returns>False if the occurrence is not listed.</returns>
    /// <exception cref="ArgumentException">The job or key is unknown.</exception>
    /// <exception cref="InvalidOperationException">
    /// The occurrence is still being attempted, or 100 other dismissals wait.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task<bool> DismissOccurrenceAsync(
        string job, DateTimeOffset scheduledTime, string? key = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lists all unfinished runs of a cron job, and the occurrences that it owes, by key and then by time. It includes
    /// the keys that the key source has removed. Any node can call it.
    /// </summary>
    /// <remarks>The store is read once, when the enumeration starts.</remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="filter">Selects a time range or a key. The default selects everything.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="ArgumentException">The job or key is unknown, or the range ends before it begins.</exception>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    IAsyncEnumerable<UnfinishedOccurrence> GetUnfinishedRunsAsync(
        string job, RunFilter? filter = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Gives each selected unfinished run one attempt, oldest first, as <see cref="RetryJobAsync"/> does for one. Any
    /// node can call it. It returns when the command is stored.
    /// </summary>
    /// <param name="job">The name of the job.</param>
    /// <param name="filter">Selects a time range or a key, or is <see cref="RunFilter.All"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <returns>
    /// The number of runs that will be retried. That omits spans, removed keys, occurrences outside their key's times,
    /// and paused keys unless the filter names one.
    /// </returns>
    /// <exception cref="ArgumentException">The job or key is unknown, or the range ends before it begins.</exception>
    /// <exception cref="InvalidOperationException">The job is disabled, or 100 other retries wait.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task<long> RetryUnfinishedRunsAsync(string job, RunFilter filter, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes the selected unfinished runs without running them. Any node can call it. It returns when the command is
    /// stored.
    /// </summary>
    /// <remarks>
    /// The latest occurrence stays while it is being attempted, and so does an owed one that has had no attempt. To
    /// dismiss those, call <see cref="CancelJobAsync"/> first.
    /// </remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="filter">Selects a time range or a key, or is <see cref="RunFilter.All"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <returns>The number of runs that will be dismissed.</returns>
    /// <exception cref="ArgumentException">The job or key is unknown, or the range ends before it begins.</exception>
    /// <exception cref="InvalidOperationException">100 other dismissals wait.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task<long> DismissUnfinishedRunsAsync(string job, RunFilter filter, CancellationToken cancellationToken = default);
}
