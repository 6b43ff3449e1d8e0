using System.Diagnostics;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>
/// Runs one term: starts the leader work, renews the lease while the trust window is open, and drains on a resignation.
/// It releases the lease only after the work has finished or the drain limit has passed.
/// </summary>
internal sealed class LeaderLoop : IClockJumpListener
{
    /// <summary>A renewal that takes this share of the lease duration is traced.</summary>
    private const double SlowRenewalShare = 0.05;

    private static readonly TimeSpan ShortReleaseTimeout = TimeSpan.FromSeconds(2);

    private readonly ElectionContext _context;
    private readonly ElectionEventPublisher _events;
    private readonly MemberHeartbeat _heartbeat;
    private readonly ICandidateWorkload _workload;
    private readonly WakeSignal _wake;
    private LazyCompletion _completion;
    private Task _work = Task.CompletedTask;
    private int _resignReason = -1;
    private volatile bool _isInDoubt;
    private volatile bool _isReleasing;
    private TimeSpan _clockOffset;
    private long _clockJumpTicks;
    private long _renewAt;
    private long _lastIterationAt;
    private long _doubtedAt = long.MinValue;
    private long? _drainEndsAt;
    private bool _reportedOverrun;

    public LeaderLoop(
        ElectionContext context,
        Leadership leadership,
        Grant grant,
        ElectionEventPublisher events,
        MemberHeartbeat heartbeat,
        ICandidateWorkload workload)
    {
        _context = context;
        _events = events;
        _heartbeat = heartbeat;
        _workload = workload;
        _wake = new WakeSignal(Clock, Times.ClockCheckInterval) { Slack = Times.Slack.ToTicksOf(Clock) };
        _clockOffset = ClockJumps.Offset;
        StartedAt = _lastIterationAt = Clock.GetTimestamp();
        _renewAt = grant.AnchoredAt + Times.RenewPeriod.ToTicksOf(Clock);
        Leadership = leadership;
    }

    public Leadership Leadership { get; }

    /// <summary>
    /// Whether the lease is released after the leadership ends. The heartbeat that reports the end is then deferred
    /// until after the release.
    /// </summary>
    public bool IsReleasing => _isReleasing;

    /// <summary>Completes when the lease is released or lost and the work has finished.</summary>
    public Task Completion => _completion.Task;

    /// <summary>The timestamp at which the term started.</summary>
    public long StartedAt { get; }

    /// <summary>The timestamp of the leader loop's last iteration.</summary>
    public long LastIterationAt => Volatile.Read(ref _lastIterationAt);

    /// <summary>The timestamp at which the last confirmed request was sent. Valid while the term is trusted.</summary>
    public long ConfirmedAt => Math.Max(Leadership.EndDueAt, 0) - Times.TrustDuration.ToTicksOf(Clock);

    /// <summary>Whether no renewal that was sent after the last <see cref="Doubt"/> has been confirmed.</summary>
    public bool HasUnresolvedDoubt => Volatile.Read(ref _doubtedAt) > ConfirmedAt;

    public bool IsResigning => ResignReason is not null;

    /// <summary>Extends the trust window or steps down, as the store has responded to a renewal.</summary>
    /// <param name="sentAt">A timestamp from before the renewal was sent.</param>
    /// <param name="result">The store's response.</param>
    public void ApplyRenewal(long sentAt, RenewAnswer result)
    {
        _context.Health.RecordSuccess();
        if (result == RenewAnswer.Lost)
            StepDownAsLost();
        else if (Leadership.Extend(sentAt + Times.TrustDuration.ToTicksOf(Clock)))
            _events.Renewed(Leadership);
    }

    /// <summary>Renews immediately, because the store or the clock suggests that the lease may be lost.</summary>
    public void Doubt()
    {
        Volatile.Write(ref _doubtedAt, Clock.GetTimestamp());
        _isInDoubt = true;
        _wake.Set();
        _context.Backup?.OnDoubt();
    }

    /// <summary>Requests a handover. Only the first reason is kept.</summary>
    public void Resign(LossReason reason)
    {
        Interlocked.CompareExchange(ref _resignReason, (int)reason, -1);
        // Wake the leader loop even if it is already draining, because it may be waiting for this caller to dispose the
        // leadership.
        _wake.Set();
    }

    /// <summary>Wakes the loop after another thread has ended the leadership.</summary>
    public void OnEnded() => _wake.Set();

    /// <summary>Whether the leader work has finished and no caller still holds the leadership.</summary>
    private bool IsDrained => _work.IsCompleted && !Leadership.IsHeld;

    /// <summary>Releases a lease under which this node never led.</summary>
    public async Task ReleaseUnusedAsync()
    {
        Leadership.End(LossReason.Stopped);
        await ReleaseAsync();
        _completion.Set();
    }

    /// <summary>Steps down after an unexpected exception, and leaves the lease to expire.</summary>
    public async Task AbandonAsync()
    {
        try
        {
            Leadership.End(LossReason.Lost);
            await AwaitWorkAsync();
        }
        finally
        {
            _completion.Set();
        }
    }

    /// <summary>
    /// Registers the trust window with the deadline thread, which ends it on time even if this loop is late.
    /// </summary>
    public void WatchTrustWindow() => _context.Threads.WatchDeadline(Leadership, Times.ClockCheckInterval);

    public async Task RunAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading)
    {
        using var protection = _context.Backup?.Protect(this);
        ClockJumps.Add(this);
        ((IClockJumpListener)this).OnClockJumped(ClockJumps.Offset);
        try
        {
            // If the thread pool is starved, the trust window may have closed already.
            if (whileLeading.Count > 0 && Leadership.IsTrusted)
                _work = StartWork(whileLeading);
            while (Leadership.IsTrusted && ResignReason is null)
            {
                var wasWoken = await _wake.WaitUntilAsync(_renewAt);
                await RenewIfDueAsync(isDue: !wasWoken);
            }

            // The leader loop may notice that the trust window has expired before the deadline thread does.
            if (!Leadership.IsTrusted)
                Leadership.End(LossReason.Expired);
            else if (ResignReason is { } reason)
                await DrainAndReleaseAsync(reason);
            await AwaitWorkAsync();
            // Another thread may have ended the leadership and still be notifying listeners. No later term may start
            // before it has finished.
            await Leadership.EndNotified;
            if (Leadership.EndedBecause is LossReason.Expired or LossReason.Lost && _work.IsCompleted)
                await ReleaseEndedTermAsync();
        }
        finally
        {
            ClockJumps.Remove(this);
            _completion.Set();
        }
    }

    /// <summary>
    /// Signals the leader work to stop, renews until it has finished or the drain limit has passed, and releases the
    /// lease.
    /// </summary>
    private async Task DrainAndReleaseAsync(LossReason reason)
    {
        using var span = _context.Telemetry.StartHandover(Leadership.Token, reason);
        using (ElectionTelemetry.StartStep("drain"))
        {
            Leadership.SignalStop(reason);
            WakeAfterWork();
            var limit = _drainEndsAt ??= Clock.After(Times.DrainLimit);
            while (!IsDrained && Leadership.IsTrusted && Clock.GetTimestamp() < limit)
            {
                await _wake.WaitUntilAsync(Math.Min(_renewAt, limit));
                await RenewIfDueAsync();
            }
        }

        ReportOverrun();
        if (!Leadership.IsTrusted)
            reason = LossReason.Expired;
        _isReleasing = reason != LossReason.Expired;
        try
        {
            // Step down before the release. In the other order, two nodes would lead for a moment.
            if (Leadership.End(reason) && reason != LossReason.Expired)
            {
                using (ElectionTelemetry.StartStep("release"))
                    await ReleaseAsync();
            }
        }
        finally
        {
            if (_isReleasing)
                _heartbeat.RefreshAfterRelease();
        }
    }

    /// <summary>Renews the lease if that is due or the term is in doubt, and schedules the next renewal.</summary>
    private async Task RenewIfDueAsync(bool isDue = false)
    {
        Volatile.Write(ref _lastIterationAt, Clock.GetTimestamp());
        ReportClockJump();
        if ((!isDue && !_isInDoubt && Clock.GetTimestamp() < _renewAt) || !Leadership.IsTrusted)
            return;
        _isInDoubt = false;
        var sentAt = Clock.GetTimestamp();
        _renewAt = sentAt + Times.RenewPeriod.ToTicksOf(Clock);
        using var span = _context.Telemetry.StartRenewal(Leadership.Token);
        try
        {
            using var limit = new CancellationTokenSource(Times.RenewPeriod, Clock);
            // The timeout applies even if the store ignores its cancellation token, so that the renewal can be retried.
            var result = await _context.Store.RenewAsync(Leadership.Term, Times.LeaseDuration, limit.Token)
                .WithTimeout(Timeout.InfiniteTimeSpan, Clock, limit.Token);
            ReportRenewal(span, sentAt, null, result == RenewAnswer.Lost);
            ApplyRenewal(sentAt, result);
        }
        catch (Exception thrown)
        {
            // Only the timeout cancels a renewal.
            var exception = thrown is OperationCanceledException ? new TimeoutException() : thrown;
            // The renewal may or may not have been applied, so the trust window is neither extended nor closed.
            ReportRenewal(span, sentAt, exception, isLost: false);
            _context.Health.RecordFailure(exception);
            ElectionLog.RenewalUnknown(
                Logger,
                Leadership.Term.Election,
                Leadership.Token,
                Leadership.TrustLeft.TotalMilliseconds,
                _context.Health.Error);
            _renewAt = Clock.After(Times.RenewPeriod / 4);
        }
    }

    private void ReportRenewal(Activity? span, long sentAt, Exception? error, bool isLost)
    {
        var duration = Clock.GetElapsedTime(sentAt);
        _context.Telemetry.RenewalEnded(duration, error);
        if (error is not null || isLost || duration >= Times.LeaseDuration * SlowRenewalShare)
            _context.Telemetry.TraceRenewal(span, Leadership.Token, Clock.GetUtcNow() - duration, error, isLost);
        // Listeners are notified next, and their spans must not be suppressed with those of the request.
        Activity.Current = null;
    }

    private void StepDownAsLost()
    {
        var left = Leadership.TrustLeft;
        if (Leadership.End(LossReason.Lost) && left > TimeSpan.Zero)
            _ = ReportLostLeaseAsync(left);
    }

    /// <summary>A session's lease is also lost when the server stops, which is reported as an outage.</summary>
    private async Task ReportLostLeaseAsync(TimeSpan left)
    {
        var election = Leadership.Term.Election;
        try
        {
            if (StoreCapabilities.Of(_context.Store).DisconnectFailover == DisconnectFailover.OptOut &&
                _context.Node.Purpose != CandidatePurpose.Partition)
            {
                await _context.Store.ListAsync(election, CancellationToken.None)
                    .WithTimeout(Times.MembershipTimeout, Clock);
            }
        }
        catch (Exception exception)
        {
            _context.Health.RecordFailure(exception);
            return;
        }

        ElectionLog.StoreLostLease(Logger, _context.Store.Kind, election, Leadership.Token, left.TotalMilliseconds);
    }

    private async Task ReleaseAsync()
    {
        try
        {
            // Shutdown waits only briefly for the release. If the store hangs, the lease expires anyway.
            await ReleaseWithinAsync(
                ResignReason == LossReason.Stopped && Times.LeaseDuration > ShortReleaseTimeout
                    ? ShortReleaseTimeout
                    : Times.LeaseDuration);
            _context.Health.RecordSuccess();
        }
        catch (Exception exception)
        {
            _context.Health.RecordFailure(exception);
            ElectionLog.ReleaseFailed(Logger, Leadership.Term.Election, Leadership.Token, _context.Health.Error);
        }
    }

    /// <summary>
    /// Releases the lease after the term has expired or was lost. The store may still hold the lease, if a renewal was
    /// applied and its response lost, and other nodes should not wait for it to expire. The timeout is short, because
    /// the store is probably unavailable and the next campaign waits for this release.
    /// </summary>
    private async Task ReleaseEndedTermAsync()
    {
        try
        {
            await ReleaseWithinAsync(Times.RetryPeriod < ShortReleaseTimeout ? Times.RetryPeriod : ShortReleaseTimeout);
        }
        catch (Exception exception)
        {
            _context.Health.RecordFailure(exception);
        }
    }

    private async Task ReleaseWithinAsync(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout, Clock);
        await _context.Store.ReleaseAsync(Leadership.Term, limit.Token).WithTimeout(timeout, Clock);
    }

    private Task StartWork(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        _context.Threads.Start(() => RunWorkAsync(whileLeading));

    /// <summary>
    /// Starts each leader work function separately. Otherwise one that throws or blocks before its first await would
    /// prevent the others from starting, or let the lease be released while they still run.
    /// </summary>
    private Task RunWorkAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        Task.WhenAll(whileLeading.Select(work => _context.Threads.Start(() => RunAsync(work))));

    private async Task RunAsync(Func<Leadership, Task> work)
    {
        try
        {
            await work(Leadership);
        }
        catch (OperationCanceledException) when (Leadership.Resigning.IsCancellationRequested)
        {
            // The work stopped as requested.
        }
        catch (Exception exception)
        {
            ElectionLog.WorkFailed(Logger, Leadership.Term.Election, Leadership.Token, exception);
        }
    }

    /// <summary>
    /// Waits for the leader work, because a new term could otherwise run the same job twice on this node. The wait is
    /// bounded, so that work that ignores its cancellation token cannot keep the node out of the election forever.
    /// </summary>
    private async Task AwaitWorkAsync()
    {
        if (_work.IsCompleted)
            return;
        WakeAfterWork();
        var drainEndsAt = _drainEndsAt ??= Clock.After(Times.DrainLimit);
        var limit = Clock.After(Times.DrainLimit + Times.LeaseDuration);
        while (!_work.IsCompleted && Clock.GetTimestamp() < limit)
        {
            // Record a loop iteration, so that the health check does not mistake the wait for leader work for a hang.
            Volatile.Write(ref _lastIterationAt, Clock.GetTimestamp());
            await _wake.WaitUntilAsync(
                Math.Min(_reportedOverrun ? limit : drainEndsAt, Clock.After(Times.LeaseDuration)));
            ReportOverrun();
        }
    }

    private void ReportOverrun()
    {
        if (_reportedOverrun || IsDrained || Clock.GetTimestamp() < _drainEndsAt)
            return;
        _reportedOverrun = true;
        ElectionLog.WorkOutlivesTerm(
            Logger,
            Leadership.Term.Election,
            Leadership.Token,
            Times.DrainLimit.TotalSeconds,
            _workload.DescribeRunningWork());
    }

    private void WakeAfterWork() => _ = _work.ContinueWith(
        static (_, wake) => ((WakeSignal)wake!).Set(), _wake, CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>
    /// Renews immediately after a clock jump, because the pause that made the clocks diverge may have outlasted the
    /// lease.
    /// </summary>
    void IClockJumpListener.OnClockJumped(TimeSpan offset)
    {
        var jump = offset - _clockOffset;
        if (jump.Duration() <= (Times.Margin > Times.ClockCheckInterval ? Times.Margin : Times.ClockCheckInterval))
            return;
        _clockOffset = offset;
        Interlocked.Exchange(ref _clockJumpTicks, jump.Ticks);
        Doubt();
    }

    private void ReportClockJump()
    {
        if (Interlocked.Exchange(ref _clockJumpTicks, 0) is not 0 and var ticks)
        {
            _context.Telemetry.ClockJumped();
            ElectionLog.ClockJumped(Logger, TimeSpan.FromTicks(ticks).TotalSeconds);
        }
    }

    private ElectionDurations Times => _context.Times;

    private TimeProvider Clock => _context.Clock;

    private ILogger Logger => _context.Logger;

    private ClockJumpDetector ClockJumps => Ticker.Of(Clock).ClockJumps;

    private LossReason? ResignReason =>
        Volatile.Read(ref _resignReason) is >= 0 and var reason ? (LossReason)reason : null;
}
