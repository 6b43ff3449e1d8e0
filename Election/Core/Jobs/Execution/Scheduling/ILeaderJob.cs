namespace AspireElection.Jobs;

/// <summary>A job that runs only on the leader of an election.</summary>
/// <remarks>
/// The token passed to <see cref="RunAsync"/> is canceled when the leader resigns, stops or loses its lease. The job
/// should then end within <see cref="ElectionOptions.DrainLimit"/>, because a handover waits for it.
/// <para>
/// A run that ends after the cancellation, or after the host's <c>ApplicationStopping</c>, is interrupted and repeated,
/// whether it throws an <see cref="OperationCanceledException"/> or returns. Only a run that has itself resigned or
/// stopped its host keeps its result. See also <see cref="JobRetry.FinishOnHandover"/> and
/// <see cref="JobRetry.TimeLimit"/>.
/// </para>
/// <para>
/// Once <see cref="Leadership.Lost"/> is canceled, another node may already be the leader, so every write should carry
/// the fencing token that allows a stale write to be refused.
/// </para>
/// </remarks>
public interface ILeaderJob
{
    /// <summary>
    /// Gets the name of the job, which must be unique in its election: 1 to 128 characters from <c>A-Z a-z 0-9 . _
    /// -</c>.
    /// </summary>
    string Name { get; }

    /// <summary>Gets the schedule on which the job runs.</summary>
    JobSchedule Schedule { get; }

    /// <summary>Gets the retry policy and time limit for runs. The default is <see cref="JobRetry.Default"/>.</summary>
    JobRetry Retry => JobRetry.Default;

    /// <summary>
    /// Runs the job once. If it throws, the run is counted as failed, logged, stored as the job's last error and
    /// retried according to <see cref="Retry"/>.
    /// </summary>
    /// <param name="context">Provides the leadership, the ledger and progress reporting.</param>
    /// <param name="stopping">
    /// A token that is canceled when the leadership is ending or the run exceeds its time limit.
    /// </param>
    /// <returns><see cref="JobOutcome.Done"/>, or the result of <see cref="JobOutcome.Skipped"/>.</returns>
    Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping);
}
