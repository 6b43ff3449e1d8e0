using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>
/// One leadership from its grant to its end: runs the work, renews while trust lasts, drains on a resign, and gives
/// the seat back only after the work has ended or was cut.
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

    /// <summary>Whether the seat is given back at once when the leadership has ended: what is not urgent waits for <see cref="MemberHeartbeat.GaveBack"/>.</summary>
    public bool GivesBack => _givesBack;

    /// <summary>Ends when the seat was given back or lost, and the work has ended.</summary>
    public Task Over => _over.Task;

    /// <summary>When it began, as a timestamp.</summary>
    public long StartedAt { get; }

    /// <summary>When the loop last turned, as a timestamp.</summary>
    public long TurnedAt => Volatile.Read(ref _turnedAt);

    /// <summary>The store or the clock gave reason to doubt the term: renew at once.</summary>
    public void Doubt()
    {
        _doubted = true;
        _wake.Set();
    }

    /// <summary>Asks for an orderly end; the first reason stays.</summary>
    public void Resign(LossReason reason)
    {
        Interlocked.CompareExchange(ref _resignReason, (int)reason, -1);
        // Also where it resigns already: who disposes the leadership may be the last to whom the loop gives time.
        _wake.Set();
    }

    /// <summary>Wakes the loop after somebody ended the leadership.</summary>
    public void Ended() => _wake.Set();

    /// <summary>Whether nobody works under this leadership any more: neither the node's own work, nor who holds it.</summary>
    private bool HasEnded => _work.IsCompleted && !Leadership.IsHeld;

    /// <summary>Gives back a seat in which this node never led.</summary>
    public async Task GiveBackAsync()
    {
        Leadership.End(LossReason.Stopped);
        await ReleaseAsync();
        _over.Set();
    }

    /// <summary>Ends without giving back, after something broke that must not: the seat goes on when its lease ends.</summary>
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

    /// <summary>Begins: from now on trust ends on time, whatever else is late.</summary>
    public void WatchTrust() => _with.Threads.WatchDeadline(Leadership, Times.Slice);

    public async Task RunAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading)
    {
        Clocks.Add(this);
        ((IClockWatcher)this).ClocksParted(Clocks.Offset);
        try
        {
            // On a starved pool the term may be over before it began.
            if (whileLeading.Count > 0 && Leadership.IsTrusted)
                _work = StartWork(whileLeading);
            while (Leadership.IsTrusted && ResignReason is null)
            {
                var wasWoken = await _wake.WaitUntilAsync(_renewAt);
                await RenewIfDueAsync(isDue: !wasWoken);
            }

            // Nobody else may have looked at the clock yet: whoever finds the end says so.
            if (!Leadership.IsTrusted)
                Leadership.End(LossReason.Expired);
            else if (ResignReason is { } reason)
                await HandOverAsync(reason);
            await AwaitWorkAsync();
            // Another thread may have ended the leadership and be about to tell: the next term, of this node or of
            // another to whom the seat is given, must not begin before.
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

    /// <summary>Tells the work to stop and goes on renewing until it has ended or the drain limit has come.</summary>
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
            // Believing ends before the seat is free; the other way round, two nodes would lead for as long as it takes.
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

    /// <summary>Renews when it is time or when in doubt, and says when to renew next.</summary>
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
            // Also where a store does not obey its token the loop must come back for the next try.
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
            // Only its limit cancels a renewal.
            var exception = thrown is OperationCanceledException ? new TimeoutException() : thrown;
            // Unknown: the renewal may or may not have been applied. Trust is neither stretched nor ended.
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
            // A process that ends has less time: with a store that hangs the seat is lost with its lease either way.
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
    /// After the end of trust the store may still hold the seat for this node, because a renewal was applied and its answer lost; so may the voters
    /// of a quorum. It is given back, so that nobody waits for that lease. The store is probably away, and the next campaign waits only shortly.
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
    /// Each started on its own: one that throws or blocks before its first await would otherwise keep the others
    /// from starting, or have the seat released while those before it still run.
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
            // The work obeyed.
        }
        catch (Exception exception)
        {
            ElectionLog.WorkFailed(Logger, Leadership.Term.Election, Leadership.Token, exception);
        }
    }

    /// <summary>
    /// A new campaign before the old work has ended could run the same job twice on this node. Bounded, because work
    /// that ignores its token must not keep the node out of the election for ever.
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
            // Whoever asks whether the loop stands still must not mistake patience for it.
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

    /// <summary>What moved the clocks apart may have outlasted the lease: renew at once.</summary>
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
