using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Performs a database session's work in each iteration of the lease keeper's loop: it renews, releases and acquires
/// leases, and publishes waiter changes and lease notifications.
/// </summary>
internal sealed class SessionWorker(
    LeaseQueues queues,
    HeldLeases held,
    NotificationOutbox outbox,
    PostgresErrors errors,
    ServerClock serverClock,
    TimeProvider clock)
{
    /// <summary>
    /// The maximum number of leases that one statement acquires, which limits how long renewals are delayed.
    /// </summary>
    public const int MaxBatchSize = 512;

    /// <summary>The number of consecutive failed releases after which the session is abandoned.</summary>
    private const int MaxReleaseFailures = 20;

    private int _failures;

    /// <summary>The timestamp at which the next renewal, release, acquisition or notification is due.</summary>
    public long NextDueAt => Math.Min(queues.NextDueAt, Math.Min(held.GetNextDueAt(), outbox.NextDueAt));

    /// <summary>
    /// Runs the renewals, releases, acquisitions and notifications that are due. Throws if the session must be
    /// abandoned.
    /// </summary>
    public async Task RunDueWorkAsync(ILeaseSession session)
    {
        if (held.DequeueHeartbeat() is var (completion, leaseDuration))
            await HeartbeatAsync(session, completion, leaseDuration);
        await ReleaseEndedAsync(session);
        var due = queues.GetDue(MaxBatchSize);
        if (due.Count > 0)
            await AcquireAsync(session, due);
        if (due.Count < MaxBatchSize && outbox.NextDueAt <= clock.GetTimestamp())
            await outbox.FlushAsync(session);
    }

    /// <summary>Releases the leases whose terms have ended. Throws if the session must be abandoned.</summary>
    public Task ReleaseEndedAsync(ILeaseSession session) =>
        held.DequeueEnded() is { Count: > 0 } ended ? ReleaseAsync(session, ended) : Task.CompletedTask;

    /// <summary>
    /// Fails the first candidate for each lease that is due to be acquired, after a session could not be opened.
    /// </summary>
    public void Fail(Exception exception)
    {
        queues.GetDue(int.MaxValue).ForEach(queue => queues.Fail(queue, errors.Translate(exception)));
        outbox.Postpone();
    }

    private async Task HeartbeatAsync(
        ILeaseSession session, TaskCompletionSource<RenewAnswer> completion, TimeSpan leaseDuration)
    {
        try
        {
            if (!await session.HeartbeatAsync(leaseDuration))
                throw new InvalidOperationException(
                    "The heartbeat ran on a different server backend, which holds no lease.");
            completion.TrySetResult(RenewAnswer.Renewed);
        }
        catch (Exception exception) when (session.IsOpen && PostgresErrors.IsServerError(exception))
        {
            // The statement failed but the session is still open, so it is unknown whether the leases were renewed.
            if (completion.TrySetException(errors.Unavailable(exception)))
                _ = completion.Task.Exception;
        }
        finally
        {
            completion.TrySetResult(RenewAnswer.Lost);
        }
    }

    private async Task ReleaseAsync(ILeaseSession session, List<HeldLease> ended)
    {
        var isLast = held.IsEmpty;
        try
        {
            // After a very short term, the leader is still registered as a waiter, and other candidates would yield to
            // it.
            if (outbox.HasWaiterChanges)
                await outbox.FlushAsync(session);
            await session.ReleaseAsync(ended, isLast);
            _failures = 0;
            ended.ForEach(lease => lease.WasReleasedInSession = true);
        }
        catch (Exception exception)
        {
            held.RequeueForRelease(ended);
            // The release is retried only to preserve the session's other terms. Abandoning the session also frees
            // these leases.
            if (exception is not NpgsqlException || !session.IsOpen || isLast || ++_failures % MaxReleaseFailures == 0)
                throw;
            await DelayRetryAsync(session);
            return;
        }

        ended.ForEach(queues.OnReleased);
    }

    /// <summary>A timer would move the loop from the session's thread to the thread pool, which may be full.</summary>
    private Task DelayRetryAsync(ILeaseSession session) =>
        session.Thread?.IdleAsync(clock.After(LeaseKeeper.RetryDelay)) ?? Task.Delay(LeaseKeeper.RetryDelay, clock);

    private async Task AcquireAsync(ILeaseSession session, List<LeaseQueue> due)
    {
        var requests = due.ConvertAll(queue => queue.Request);
        // The trust window starts here, because the server keeps the session for at least one lease duration from now.
        var anchor = clock.GetTimestamp();
        AcquireResponse response;
        try
        {
            response = await session.AcquireAsync(requests, serverClock.TrustedTime);
        }
        catch (Exception exception) when (session.IsOpen && exception is PostgresException or StoreUnavailableException)
        {
            // A session-level lock outlives the statement that acquired it, even if that statement failed.
            await session.ReleaseAsync(due.ConvertAll(queue => new HeldLease(queue.First, 0, 0)), isLast: false);
            due.ForEach(queue => queues.ScheduleRetry(queue, new AcquireResult.Busy()));
            due.FindAll(queue => queue.IsStuck || !PostgresErrors.IsTransient(exception))
                .ForEach(queue => queues.Fail(queue, errors.Translate(exception)));
            // After a switchover, only a new session reaches the server that accepts writes.
            if (held.IsEmpty && exception is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction })
                throw;

            return;
        }

        serverClock.Record(response.ServerTime, anchor, due[0].First.LeaseDuration);
        for (var i = 0; i < due.Count; i++)
        {
            if (response.Results[i] is AcquireResult.Acquired acquired)
                queues.Grant(due[i], acquired, anchor);
            else
                RetryOrFail(due[i], response.Results[i]);
        }

        // This runs before the loop next waits for the pool, because the work of a term may fill it from the start.
        var needsThread = due.Find(queue => queue.Lease is { Candidacy.MayRenewBlocking: true });
        if (needsThread is not null && session.Thread is null)
            await session.StartThreadAsync(needsThread.Lease!.Candidacy.RenewPeriod);
    }

    private void RetryOrFail(LeaseQueue queue, AcquireResult result)
    {
        queues.ScheduleRetry(queue, result);
        if (queue.IsStuck)
            queues.Fail(
                queue,
                errors.CreateException(
                    $"another session holds the row lock or the advisory lock of election '{queue.Election}' but " +
                    $"does not lead in this schema; end that transaction or session (pg_locks)"));
    }
}
