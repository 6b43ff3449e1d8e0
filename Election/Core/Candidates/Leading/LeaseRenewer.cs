using System.Diagnostics;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Renews the lease of one term, and applies each response to its trust window.</summary>
/// <param name="context">The candidate's context.</param>
/// <param name="leadership">The term.</param>
/// <param name="events">Publishes each renewal.</param>
/// <param name="anchoredAt">The timestamp from which the grant's lease counts.</param>
internal sealed class LeaseRenewer(
    ElectionContext context, Leadership leadership, ElectionEventPublisher events, long anchoredAt)
{
    /// <summary>A renewal that takes this share of the lease duration is traced.</summary>
    private const double SlowRenewalShare = 0.05;

    private volatile bool _isInDoubt;
    private long _doubtedAt = long.MinValue;

    /// <summary>The timestamp at which the next renewal is due.</summary>
    public long DueAt { get; private set; } = anchoredAt + context.Times.RenewPeriod.ToTicksOf(context.Clock);

    /// <summary>The timestamp at which the last confirmed request was sent. Valid while the term is trusted.</summary>
    public long ConfirmedAt => Math.Max(leadership.EndDueAt, 0) - Times.TrustDuration.ToTicksOf(Clock);

    /// <summary>Whether no renewal that was sent after the last <see cref="Doubt"/> has been confirmed.</summary>
    public bool HasUnresolvedDoubt => Volatile.Read(ref _doubtedAt) > ConfirmedAt;

    /// <summary>Whether the store has reported that the term no longer holds the lease.</summary>
    public bool IsLost { get; private set; }

    private ElectionDurations Times => context.Times;

    private TimeProvider Clock => context.Clock;

    private bool RenewsInSession => StoreCapabilities.Of(context.Store).RenewsInSession;

    /// <summary>Makes the next renewal due immediately.</summary>
    public void Doubt()
    {
        Volatile.Write(ref _doubtedAt, Clock.GetTimestamp());
        _isInDoubt = true;
    }

    /// <summary>Renews the lease if that is due or the term is in doubt, and schedules the next renewal.</summary>
    /// <param name="isDue">Whether a wait for <see cref="DueAt"/> has ended, which it may do slightly early.</param>
    public async Task RenewIfDueAsync(bool isDue)
    {
        var isNeeded = isDue || _isInDoubt || Clock.GetTimestamp() >= DueAt;
        if (!isNeeded || !(leadership.IsTrusted || leadership.EndsWithProcess))
            return;

        _isInDoubt = false;
        var sentAt = Clock.GetTimestamp();
        DueAt = sentAt + Times.RenewPeriod.ToTicksOf(Clock);
        using var span = context.Telemetry.StartRenewal(leadership.Token);
        try
        {
            using var limit = new CancellationTokenSource(Times.RenewPeriod, Clock);
            // The timeout applies even if the store ignores its cancellation token, so that the renewal can be retried.
            var result = await context.Store.RenewAsync(leadership.Term, Times.LeaseDuration, limit.Token)
                .WithTimeout(Timeout.InfiniteTimeSpan, Clock, limit.Token);
            IsLost = result == RenewAnswer.Lost;
            ApplyRenewal(sentAt, result);
            MeasureRenewal(span, sentAt, error: null, IsLost);
            ReportResponse();
        }
        catch (Exception thrown)
        {
            // Only the timeout cancels a renewal.
            var exception = thrown is OperationCanceledException ? new TimeoutException() : thrown;
            // The renewal may or may not have been applied, so the trust window is neither extended nor closed.
            MeasureRenewal(span, sentAt, exception, isLost: false);
            ReportUnknownOutcome(exception);
            DueAt = Clock.After(Times.RenewPeriod / 4);
        }
    }

    /// <summary>Extends the trust window or steps down, depending on the store's response to a renewal.</summary>
    /// <remarks>Runs no application code. Call <see cref="ReportResponse"/> afterwards.</remarks>
    /// <param name="sentAt">A timestamp from before the renewal was sent.</param>
    /// <param name="result">The store's response.</param>
    public void ApplyRenewal(long sentAt, RenewAnswer result)
    {
        if (result == RenewAnswer.Lost)
            StepDownAsLost();
        else
            leadership.Extend(sentAt + Times.TrustDuration.ToTicksOf(Clock));
    }

    /// <summary>Reports a response that has been applied. The application's logger may block this call.</summary>
    public void ReportResponse()
    {
        // A store may decide that a lease is lost without reaching its server.
        if (!leadership.IsTrusted)
            return;

        context.Health.RecordOwnLease();
        if (leadership.IsTrusted)
            events.Renewed(leadership);
    }

    /// <summary>Steps down on the calling thread, because the connection that holds the term has closed.</summary>
    public void OnDisconnected()
    {
        // A process that was frozen also finds its connection closed, but its term had expired before.
        if (!leadership.IsTrusted)
            return;

        if (RenewsInSession)
            StepDownAsLost();
        else
            leadership.End(LossReason.Lost, ReportDisconnect);
    }

    /// <summary>Steps down on the calling thread, because the store has a later term.</summary>
    public void OnSuperseded() => StepDown(ReportLostLease);

    private void StepDownAsLost() =>
        StepDown(RenewsInSession ? trustLeft => _ = ReportEndedSessionAsync(trustLeft) : ReportLostLease);

    private void StepDown(Action<TimeSpan> report)
    {
        var trustLeft = leadership.TrustLeft;
        leadership.End(LossReason.Lost, reportCause: () =>
        {
            if (trustLeft > TimeSpan.Zero)
                report(trustLeft);
        });
    }

    private void ReportDisconnect() =>
        ElectionLog.Disconnected(context.Logger, context.Store.Kind, context.Election, leadership.Token);

    private void MeasureRenewal(Activity? span, long sentAt, Exception? error, bool isLost)
    {
        var duration = Clock.GetElapsedTime(sentAt);
        context.Telemetry.RenewalEnded(duration, error);
        var isSlow = duration >= Times.LeaseDuration * SlowRenewalShare;
        var isRoutine = error is null && !isLost && !isSlow;
        if (!isRoutine)
            context.Telemetry.TraceRenewal(span, leadership.Token, Clock.GetUtcNow() - duration, error, isLost);

        // Listeners are notified next, and their spans must not be suppressed with those of the request.
        Activity.Current = null;
    }

    private void ReportUnknownOutcome(Exception exception)
    {
        context.Health.RecordRenewalFailure(exception);
        ElectionLog.RenewalUnknown(
            context.Logger,
            leadership.Term.Election,
            leadership.Token,
            leadership.TrustLeft.TotalMilliseconds,
            context.Health.Error);
    }

    /// <summary>A session also ends when the server stops, which is reported as an outage.</summary>
    private async Task ReportEndedSessionAsync(TimeSpan trustLeft)
    {
        try
        {
            if (context.Node.Purpose != CandidatePurpose.Partition)
            {
                // The next campaign waits for the caller, which must not wait for the store.
                await context.Threads.YieldAsync();
                await context.Store.ListAsync(leadership.Term.Election, CancellationToken.None)
                    .WithTimeout(Times.MembershipTimeout, Clock);
            }
        }
        catch (Exception exception)
        {
            context.Health.RecordFailure(exception);
            return;
        }

        // Without failover on disconnect, no other node can have begun to lead.
        if (context.Node.FailsOverOnDisconnect)
            ReportLostLease(trustLeft);
        else
            ReportDisconnect();
    }

    private void ReportLostLease(TimeSpan trustLeft) => ElectionLog.StoreLostLease(
        context.Logger, context.Store.Kind, leadership.Term.Election, leadership.Token, trustLeft.TotalMilliseconds);
}
