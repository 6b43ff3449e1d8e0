using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection;

/// <summary>
/// This node's view of an election, and the commands that an application can give. All members are thread-safe.
/// </summary>
/// <remarks>
/// <c>AddElection</c> registers it with the election's name as the key, and without a key if the host has only one
/// election. <see cref="Candidate"/> implements it.
/// </remarks>
public partial interface ILeaderElection
{
    /// <summary>The election's name.</summary>
    string Election { get; }

    /// <summary>The node id and the incarnation of this candidate.</summary>
    CandidateId Id { get; }

    /// <summary>
    /// Whether this node leads at this instant. Each call reads the clock, and neither allocates nor locks.
    /// Long-running work should use the cancellation tokens of <see cref="Leadership"/> instead.
    /// </summary>
    bool IsLeader { get; }

    /// <summary>This node's current leadership, or null if it does not lead.</summary>
    Leadership? Leadership { get; }

    /// <summary>This node's current role in the election.</summary>
    Role Role { get; }

    /// <summary>The current leader as last observed by this node, or null if it knows of none.</summary>
    Leader? Leader { get; }

    /// <summary>
    /// All members as of the last successful heartbeat, including unresponsive ones that have not been removed yet.
    /// Empty until the first heartbeat succeeds.
    /// </summary>
    IReadOnlyList<Member> Members { get; }

    /// <summary>
    /// The members that joined or sent a heartbeat within the last two heartbeat periods. The period is the lease
    /// duration or a third of the node timeout, whichever is shorter. This node is included while it runs. Each process
    /// is a member, so a node that restarts after a crash is listed twice during that time.
    /// </summary>
    IReadOnlyList<Member> LiveMembers { get; }

    /// <summary>
    /// This node's priority; higher is preferred. Setting a different value restarts the campaign with it.
    /// </summary>
    int Priority { get; set; }

    /// <summary>
    /// Whether this node is on standby: it neither campaigns nor migrates, even if it is the only node, and no leader
    /// resigns for it. Setting it to true on the leader starts a handover, and lets a migration in progress finish.
    /// </summary>
    /// <remarks>
    /// The initial value is <see cref="ElectionOptions.Standby"/>. A value that is set here is not stored, and lasts
    /// until the process exits or the configured value changes.
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// The handover would stop a service that starts once per process, and the next process would not have the value.
    /// </exception>
    bool Standby { get; set; }

    /// <summary>A one-line description of the store's current error, or null while the store is available.</summary>
    string? StoreError { get; }

    /// <summary>
    /// Waits until this node leads, and returns the leadership. Dispose it to resign. Starts the candidate if needed.
    /// </summary>
    /// <remarks>
    /// When this node resigns or stops, <see cref="Leadership.Resigning"/> is canceled. The handover then waits until
    /// the caller disposes the leadership, for at most <see cref="ElectionOptions.DrainLimit"/>.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the wait. The candidate keeps campaigning.</param>
    /// <exception cref="InvalidOperationException">This node is an observer, which never leads.</exception>
    /// <exception cref="OperationCanceledException">The token was canceled, or the candidate was stopped.</exception>
    Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Hands the leadership over to another node. Leader work is signaled to stop, and the lease is renewed until it
    /// has ended. Unless it is the only candidate, this node then does not campaign for one lease duration. Partitions
    /// whose writes a fence has refused get new terms too, on every node.
    /// </summary>
    /// <remarks>Called from the leader's own work, it does not wait for the handover.</remarks>
    /// <param name="cancellationToken">Cancels the wait. The handover continues.</param>
    /// <returns>
    /// True if this call ended the term. False if this node does not lead, or if the term ended first for another
    /// reason: it expired, was lost or was preempted, or the candidate was stopped.
    /// </returns>
    Task<bool> ResignAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns this node's current view of the election, without querying the store.</summary>
    ElectionSnapshot Snapshot();

    /// <summary>
    /// Streams every change from the start of the enumeration, in order, until the candidate stops. A reader that falls
    /// more than 256 changes behind misses the oldest, which is counted in a metric.
    /// </summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<ElectionChange> ObserveAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until a job has succeeded on any node: for a job that runs once, the version that this application has;
    /// for any other job, its last run. Call it before the host starts, so that the application serves only afterwards.
    /// The log shows what it is waiting for.
    /// </summary>
    /// <remarks>
    /// <para>
    /// For the job <c>migrations</c>, this node migrates under a separate lease, and does not campaign until that has
    /// succeeded. The leader is not interrupted.
    /// </para>
    /// <para>
    /// Other jobs run on the leader. If the leader's build does not have the job, this node requests a handover, and
    /// returns the leadership if the run fails or is canceled.
    /// </para>
    /// <para>
    /// After this process has called <see cref="RunJobAsync"/> for the job, the wait returns when the requested run or
    /// a later one has succeeded. It throws if that run is canceled, or has failed or was interrupted and is not
    /// repeated. Further waits follow the same request, until one of them has returned.
    /// </para>
    /// <para>
    /// For a partitioned job, the wait covers each partition, or only those that this process has requested with
    /// <see cref="RunJobAsync"/> or <see cref="RunPartitionAsync"/>. A skipped partition counts as finished, and a
    /// paused one does not. Such a wait throws before the host starts, because no partition runs until then.
    /// </para>
    /// <para>
    /// If this call starts the candidate, only the awaited job and the <see cref="JobSchedule.Once"/> jobs before it
    /// run until the host has started.
    /// </para>
    /// <para>
    /// Until its host has started, this node campaigns behind the started ones, and reports a very low priority. If all
    /// nodes wait, one leads immediately, and it keeps the leadership when another node starts.
    /// </para>
    /// <para>
    /// An interrupted, missed or canceled run does not undo an earlier success, and the retry of an earlier occurrence
    /// has no effect on the wait.
    /// </para>
    /// </remarks>
    /// <param name="job">The job's name.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait, but not the job. A job that fails is retried, and the wait continues.
    /// </param>
    /// <exception cref="ArgumentException">This node has no such job.</exception>
    /// <exception cref="InvalidOperationException">
    /// The job was skipped or is disabled, its requested run has ended without a success, or the store cannot elect
    /// before the host has started. With a <see cref="Testing.TestElection"/>, also if the migrations fail for 20
    /// seconds, or no node leads for 10 seconds before the host has started.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was canceled, or the candidate was stopped.</exception>
    Task WaitForJobAsync(string job, CancellationToken cancellationToken = default);

    /// <summary>Reads the state of each job and hosted service from the store, ordered by name.</summary>
    /// <remarks>A partitioned job or service has one entry, with <see cref="JobState.Partitions"/>.</remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    Task<IReadOnlyList<JobState>> GetJobsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Pauses a job or hosted service under every leader, until it is resumed. Any node can call it, also while there
    /// is no leader. Idempotent.
    /// </summary>
    /// <remarks>
    /// The call returns when the pause is stored, and the leader applies it within
    /// <see cref="ElectionOptions.RetryPeriod"/>. A hosted service is then stopped. A job finishes its current run.
    /// </remarks>
    /// <param name="job">The name of the job or hosted service.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <exception cref="ArgumentException">Neither this node nor the store knows a job with that name.</exception>
    /// <exception cref="InvalidOperationException">The job is <c>migrations</c>.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task PauseJobAsync(string job, CancellationToken cancellationToken = default);

    /// <summary>
    /// Resumes a paused job or hosted service. A run that was due before the pause continues, unless a later occurrence
    /// has passed. Runs that came due during the pause are not caught up. Any node can call it, also while there is no
    /// leader. Idempotent.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the command is stored, and the leader applies it within
    /// <see cref="ElectionOptions.RetryPeriod"/>.
    /// </para>
    /// <para>
    /// If the next attempt of a failed run came due during the pause, it is dropped, so retry or run the job yourself.
    /// Unlike a resume, enabling a disabled job continues only an interrupted run.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the job or hosted service.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <exception cref="ArgumentException">Neither this node nor the store knows a job with that name.</exception>
    /// <exception cref="InvalidOperationException">The job is <c>migrations</c>.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task ResumeJobAsync(string job, CancellationToken cancellationToken = default);

    /// <summary>
    /// Requests one run of a job on the leader, regardless of its schedule and even if it is paused. Any node can call
    /// it, and the request survives a failover.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the request is stored, and the leader starts the run within
    /// <see cref="ElectionOptions.RetryPeriod"/>, or after the current run. Requests that wait together are served by
    /// one run. A hosted service that is waiting to restart starts immediately. The job <c>migrations</c> runs on this
    /// node, and its request is not stored. It skips the steps whose version has succeeded.
    /// </para>
    /// <para>
    /// If the latest occurrence is unfinished, or a run waits for another attempt, the request continues that run with
    /// its <see cref="JobContext.ScheduledTime"/>. Otherwise it adds a run for the current time. An interrupted run is
    /// repeated, unless the job has <see cref="JobRetry.Never"/>.
    /// </para>
    /// <para>
    /// For a partitioned job, this method calls the key source, and the job runs once for exactly those keys, as soon
    /// as each has an owner. If the source fails, the call throws <see cref="InvalidOperationException"/>. A node whose
    /// build lacks the job uses the cluster's current keys. If a partition has not started an earlier request yet, it
    /// runs only once for both.
    /// </para>
    /// <para>
    /// For a partitioned cron job, the call also reads every partition's state. If any have not finished their latest
    /// occurrence, only those run, each with its own time. A key that did not exist at its latest occurrence is
    /// omitted, and so is any key that is paused or has an unknown time zone.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the job or hosted service.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <exception cref="ArgumentException">Neither this node nor the store knows a job with that name.</exception>
    /// <exception cref="InvalidOperationException">
    /// The job is disabled, is a service that is paused or already running, or is <c>migrations</c> and this node does
    /// not migrate.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task RunJobAsync(string job, CancellationToken cancellationToken = default);

    /// <summary>
    /// Requests one run of a partitioned job for one key, regardless of its schedule and even if the job or the key is
    /// paused. Any node can call it, and requests for different keys do not replace each other.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the request is stored, and the owner applies it within
    /// <see cref="ElectionOptions.RetryPeriod"/>.
    /// </para>
    /// <para>
    /// Restoring a backup of the store can drop or repeat the request.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the partitioned job.</param>
    /// <param name="key">A key that the source returns or, with a fixed count, an index such as <c>"3"</c>.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <exception cref="ArgumentException">There is no such partitioned job or key.</exception>
    /// <exception cref="InvalidOperationException">
    /// The job is disabled, its key source fails, the key's time zone is unknown, or requests for 100 other keys have
    /// not started yet.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task RunPartitionAsync(string job, string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels the runs of a job that are in progress or due, and the requests and retries that wait, in all
    /// partitions. If there are none, it ends the report of the job's failure instead. Any node can call it. No later
    /// leader repeats a canceled run, and no later run is affected.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call returns when the command is stored, and the run's token is canceled within
    /// <see cref="ElectionOptions.RetryPeriod"/>. A canceled version of a <see cref="JobSchedule.Once"/> job stays
    /// unfinished until <see cref="RunJobAsync"/> requests the job. If it is queued behind a running job of that kind,
    /// it is shown as waiting until that job ends, and does not start.
    /// </para>
    /// <para>
    /// That request lifts the cancellation even if the leader's build has another version. Clearing a failure keeps
    /// <see cref="JobState.UnfinishedRuns"/>.
    /// </para>
    /// <para>
    /// For a partitioned job, the call reads every partition's state. It also cancels the runs that wait for
    /// <c>MaxConcurrentRuns</c> or for a resume, with one exception: if the job is periodic or runs once, a newly
    /// listed key whose first run is waiting for <c>MaxConcurrentRuns</c> still runs.
    /// </para>
    /// </remarks>
    /// <param name="job">The name of the job.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still have been stored.</param>
    /// <returns>False if no run is open and the job has not failed.</returns>
    /// <exception cref="ArgumentException">Neither this node nor the store knows a job with that name.</exception>
    /// <exception cref="InvalidOperationException">The job is a hosted service or <c>migrations</c>.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unavailable. The command may still have been stored.
    /// </exception>
    Task<bool> CancelJobAsync(string job, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns which node owns each partition of a service or job. A node that runs it responds from memory while its
    /// map is current. Otherwise the call reads the store.
    /// </summary>
    /// <param name="service">The name of the partitioned service or job.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="ArgumentException">Neither this node nor the store knows that name.</exception>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    Task<PartitionMap> GetPartitionsAsync(string service, CancellationToken cancellationToken = default);
}
