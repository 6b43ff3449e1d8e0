using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>
/// Runs one term: starts the leader work, renews the lease while the trust window is open, and drains on a resignation.
/// It releases the lease only after the work has finished or the drain limit has passed.
/// </summary>
internal sealed class LeaderLoop : IClockWatcher
{
    private static readonly TimeSpan LongestStop = TimeSpan.FromSeconds(2);

    private readonly ElectionContext _with;
    private readonly ElectionEventPublisher _events;
    private readonly MemberHeartbeat _heartbeat;
    private readonly ICandidateWorkload _workload;
    private readonly Wake _wake;
    private Completion _over;
    private Task _work = Task.CompletedTask;
    private int _resignReason = -1;
    private volatile bool _doubted;
    private volatile bool _givesBack;
    private TimeSpan _clockOffset;
    private long _partedTicks;
    private long _renewAt;
    private long _turnedAt;
    private long? _drainEndsAt;
    private bool _reportedOverrun;

    public LeaderLoop(ElectionContext with, Leadership leadership, Grant grant, ElectionEventPublisher events, MemberHeartbeat heartbeat, ICandidateWorkload workload)
    {
        _with = with;
        _events = events;
        _heartbeat = heartbeat;
        _workload = workload;
        _wake = new Wake(Clock, Times.Slice) { Slack = Times.Slack.ToTicksOf(Clock) };
        _clockOffset = Clocks.Offset;
        StartedAt = _turnedAt = Clock.GetTimestamp();
        _renewAt = grant.AnchoredAt + Times.RenewPeriod.ToTicksOf(Clock);
        Leadership = leadership;
    }

    public Leadership Leadership { get; }

    /// <summary>
    /// Whether a release follows the end of the leadership. The heartbeat that reports the end is then deferred until
    /// after it.
    /// </summary>
    public bool GivesBack => _givesBack;

    /// <summary>Completes when the lease is released or lost and the work has finished.</summary>
    public Task Over => _over.Task;

    /// <summary>The timestamp at which the term started.</summary>
    public long StartedAt { get; }

    /// <summary>The timestamp of the loop's last iteration.</summary>
    public long TurnedAt => Volatile.Read(ref _turnedAt);

    /// <summary>Renews immediately, because the store or the clock suggests that the lease may be lost.</summary>
    public void Doubt()
    {
        _doubted = true;
        _wake.Set();
    }

    /// <summary>Requests a handover. Only the first reason is kept.</summary>
    public void Resign(LossReason reason)
    {
        Interlocked.CompareExchange(ref _resignReason, (int)reason, -1);
        // Wake the loop even if it is already draining, because it may be waiting for this caller to dispose the
        // leadership.
        _wake.Set();
    }

    /// <summary>Wakes the loop after another thread has ended the leadership.</summary>
    public void Ended() => _wake.Set();

    /// <summary>Whether the leader work has finished and no caller still holds the leadership.</summary>
    private bool HasEnded => _work.IsCompleted && !Leadership.IsHeld;

    /// <summary>Releases a lease under which this node never led.</summary>
    public async Task GiveBackAsync()
    {
        Leadership.End(LossReason.Stopped);
        await ReleaseAsync();
        _over.Set();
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
            _over.Set();
        }
    }

    /// <summary>
    /// Registers the trust window with the deadline thread, which ends it on time even if this loop is late.
    /// </summary>
    public void WatchTrust() => _with.Threads.WatchDeadline(Leadership, Times.Slice);

    public async Task RunAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading)
    {
        Clocks.Add(this);
        ((IClockWatcher)this).ClocksParted(Clocks.Offset);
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

            // This loop may notice the expiry before the deadline thread does.
            if (!Leadership.IsTrusted)
                Leadership.End(LossReason.Expired);
            else if (ResignReason is { } reason)
                await HandOverAsync(reason);
            await AwaitWorkAsync();
            // Another thread may have ended the leadership and still be notifying listeners. No later term may start
            // before it has finished.
            await Leadership.Told;
            if (Leadership.EndedBecause is LossReason.Expired or LossReason.Lost && _work.IsCompleted)
                await ReleaseOverAsync();
        }
        finally
        {
            Clocks.Remove(this);
            _over.Set();
        }
    }

    /// <summary>
    /// Signals the work to stop, renews until it has finished or the drain limit has passed, and releases.
    /// </summary>
    private async Task HandOverAsync(LossReason reason)
    {
        using var span = _with.Telemetry.StartHandOver(Leadership.Token, reason);
        using (ElectionTelemetry.StartStep("drain"))
        {
            Leadership.TellToStop(reason);
            WakeAfterWork();
            var limit = _drainEndsAt ??= Clock.After(Times.DrainLimit);
            while (!HasEnded && Leadership.IsTrusted && Clock.GetTimestamp() < limit)
            {
                await _wake.WaitUntilAsync(Math.Min(_renewAt, limit));
                await RenewIfDueAsync();
            }
        }

        ReportOverrun();
        if (!Leadership.IsTrusted)
            reason = LossReason.Expired;
        _givesBack = reason != LossReason.Expired;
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
            if (_givesBack)
                _heartbeat.GaveBack();
        }
    }

    /// <summary>Renews the lease if that is due or the term is in doubt, and schedules the next renewal.</summary>
    private async Task RenewIfDueAsync(bool isDue = false)
    {
        Volatile.Write(ref _turnedAt, Clock.GetTimestamp());
        SayParted();
        if ((!isDue && !_doubted && Clock.GetTimestamp() < _renewAt) || !Leadership.IsTrusted)
            return;
        _doubted = false;
        var sentAt = Clock.GetTimestamp();
        _renewAt = sentAt + Times.RenewPeriod.ToTicksOf(Clock);
        using var span = _with.Telemetry.StartRenewal(Leadership.Token);
        try
        {
            using var limit = new CancellationTokenSource(Times.RenewPeriod, Clock);
            // The timeout applies even if the store ignores its token, so that the loop can retry.
            var answer = await _with.Store.RenewAsync(Leadership.Term, Times.Lease, limit.Token).Within(Timeout.InfiniteTimeSpan, Clock, limit.Token);
            _with.Telemetry.RenewalEnded(Clock.GetElapsedTime(sentAt), null);
            _with.Health.Reached();
            if (answer == RenewAnswer.Lost)
                EndLost();
            else if (Leadership.Extend(sentAt + Times.Trust.ToTicksOf(Clock)))
                _events.Renewed(Leadership);
        }
        catch (Exception thrown)
        {
            // Only the timeout cancels a renewal.
            var exception = thrown is OperationCanceledException ? new TimeoutException() : thrown;
            // The renewal may or may not have been applied, so the trust window is neither extended nor closed.
            _with.Telemetry.RenewalEnded(Clock.GetElapsedTime(sentAt), exception);
            ElectionTelemetry.Fail(span, exception);
            _with.Health.Failed(exception);
            ElectionLog.RenewalUnknown(
                Logger, Leadership.Term.Election, Leadership.Token, Leadership.TrustLeft.TotalMilliseconds, _with.Health.Trouble);
            _renewAt = Clock.After(Times.RenewPeriod / 4);
        }
    }

    private void EndLost()
    {
        var left = Leadership.TrustLeft;
        if (Leadership.End(LossReason.Lost) && left > TimeSpan.Zero)
            ElectionLog.StoreBrokeItsWord(Logger, _with.Store.Kind, Leadership.Term.Election, Leadership.Token, left.TotalMilliseconds);
    }

    private async Task ReleaseAsync()
    {
        try
        {
            // Shutdown waits only briefly. If the store hangs, the lease expires anyway.
            await ReleaseWithinAsync(ResignReason == LossReason.Stopped && Times.Lease > LongestStop ? LongestStop : Times.Lease);
            _with.Health.Reached();
        }
        catch (Exception exception)
        {
            _with.Health.Failed(exception);
            ElectionLog.ReleaseFailed(Logger, Leadership.Term.Election, Leadership.Token, _with.Health.Trouble);
        }
    }

    /// <summary>
    /// Releases after the term has expired or was lost. The store may still hold the lease, if a renewal was applied
    /// and its response lost, and other nodes should not wait for that. The timeout is short, because the store is
    /// probably unavailable and the next campaign waits for this.
    /// </summary>
    private async Task ReleaseOverAsync()
    {
        try
        {
            await ReleaseWithinAsync(Times.RetryPeriod < LongestStop ? Times.RetryPeriod : LongestStop);
        }
        catch (Exception exception)
        {
            _with.Health.Failed(exception);
        }
    }

    private async Task ReleaseWithinAsync(TimeSpan atMost)
    {
        using var limit = new CancellationTokenSource(atMost, Clock);
        await _with.Store.ReleaseAsync(Leadership.Term, limit.Token).Within(atMost, Clock);
    }

    private Task StartWork(IReadOnlyList<Func<Leadership, Task>> whileLeading) => _with.Threads.Start(() => RunWorkAsync(whileLeading));

    /// <summary>
    /// Starts each function separately. Otherwise one that throws or blocks before its first await would prevent the
    /// others from starting, or let the lease be released while they still run.
    /// </summary>
    private Task RunWorkAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        Task.WhenAll(whileLeading.Select(work => _with.Threads.Start(() => RunAsync(work))));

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
    /// Waits for the work, because a new term could otherwise run the same job twice on this node. The wait is bounded,
    /// so that work that ignores its token cannot keep the node out of the election forever.
    /// </summary>
    private async Task AwaitWorkAsync()
    {
        if (_work.IsCompleted)
            return;
        WakeAfterWork();
        var drainEndsAt = _drainEndsAt ??= Clock.After(Times.DrainLimit);
        var limit = Clock.After(Times.DrainLimit + Times.Lease);
        while (!_work.IsCompleted && Clock.GetTimestamp() < limit)
        {
            // Report progress, so that the health check does not mistake this wait for a hang.
            Volatile.Write(ref _turnedAt, Clock.GetTimestamp());
            await _wake.WaitUntilAsync(Math.Min(_reportedOverrun ? limit : drainEndsAt, Clock.After(Times.Lease)));
            ReportOverrun();
        }
    }

    private void ReportOverrun()
    {
        if (_reportedOverrun || HasEnded || Clock.GetTimestamp() < _drainEndsAt)
            return;
        _reportedOverrun = true;
        ElectionLog.WorkOutlivesTerm(Logger, Leadership.Term.Election, Leadership.Token, Times.DrainLimit.TotalSeconds, _workload.DescribeRunningWork());
    }

    private void WakeAfterWork() => _ = _work.ContinueWith(
        static (_, wake) => ((Wake)wake!).Set(), _wake, CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>
    /// Renews immediately, because the pause that made the clocks diverge may have outlasted the lease.
    /// </summary>
    void IClockWatcher.ClocksParted(TimeSpan offset)
    {
        var apart = offset - _clockOffset;
        if (apart.Duration() <= (Times.Margin > Times.Slice ? Times.Margin : Times.Slice))
            return;
        _clockOffset = offset;
        Interlocked.Exchange(ref _partedTicks, apart.Ticks);
        Doubt();
    }

    private void SayParted()
    {
        if (Interlocked.Exchange(ref _partedTicks, 0) is not 0 and var ticks)
        {
            _with.Telemetry.ClockJumped();
            ElectionLog.ClockJumped(Logger, TimeSpan.FromTicks(ticks).TotalSeconds);
        }
    }

    private LeadershipTimes Times => _with.Times;

    private TimeProvider Clock => _with.Clock;

    private ILogger Logger => _with.Logger;

    private ClockWatch Clocks => Ticker.Of(Clock).Clocks;

    private LossReason? ResignReason => Volatile.Read(ref _resignReason) is >= 0 and var reason ? (LossReason)reason : null;
}
