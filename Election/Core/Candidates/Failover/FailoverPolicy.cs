using AspireElection.Failover;
using AspireElection.History;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Decides when a term ends before its lease expires: when the leader's process exits, or when its connection closes.
/// </summary>
/// <remarks>
/// A follower that sees the leader's process exit releases exactly that leader's term, and the store then elects a
/// successor as after any release. This is safe because a process that has exited cannot act as a leader.
/// </remarks>
internal sealed class FailoverPolicy(ElectionContext context, LeaseObserver observer, FailoverMode mode)
    : ICandidacyListener
{
    private string? _watchedProcess;
    private long _lastFailoverAt = long.MinValue;
    private long _abandonedTerm;
    private volatile bool _isDisabled;
    private bool _hasReportedLimitation;

    public FailoverMode Mode => mode;

    /// <summary>
    /// Describes the store's safety guarantee, and adds that two leaders are possible if failover on disconnect is
    /// enabled.
    /// </summary>
    public string Guarantee => mode.OnDisconnect && StoreCapabilities.Of(context.Store).CanFailOverOnDisconnect
        ? $"{context.Store.Promise}; two leaders are possible if the server sees a leader's connection close and the " +
            "leader does not (set FailoverOnDisconnect to false to prevent this)"
        : context.Store.Promise;

    /// <summary>Disables early failover, because a candidate that is stopping must not replace other leaders.</summary>
    public void Disable() => _isDisabled = true;

    /// <summary>Watches this leader's process instead of the previous one, if it runs on this machine.</summary>
    public void WatchProcessOf(Leader leader)
    {
        if (!mode.OnProcessExit || leader.Incarnation == context.Node.Id.Incarnation)
            return;

        var channelName = LivenessSocket.NameIn(leader.Incarnation);
        var previous = Interlocked.Exchange(ref _watchedProcess, channelName);
        if (previous is not null && previous != channelName)
            ProcessExitWatch.Unsubscribe(previous, this);

        if (channelName is not null)
            ProcessExitWatch.Subscribe(channelName, this);
    }

    public void StopWatchingProcess()
    {
        if (_watchedProcess is { } channelName)
            ProcessExitWatch.Unsubscribe(channelName, this);
    }

    /// <summary>Called when the process that owns this liveness channel has exited.</summary>
    public void OnProcessExited(string channelName)
    {
        if (_isDisabled)
            return;

        var leader = observer.Last?.Leader;
        if (leader is null || LivenessSocket.NameIn(leader.Incarnation) != channelName)
            return;

        // The leader's exit is recorded even if another follower releases the lease, because this node may be the
        // successor.
        observer.RecordFailure(leader.Term, "died");
        _ = DetachedTask.Start(() => ReleaseTermOfAsync(leader));
    }

    /// <summary>Describes how the previous term ended, for the history and for telemetry.</summary>
    /// <remarks>
    /// Another follower may have seen the leader's process exit first and released the lease, which must not be
    /// recorded as a planned handover. The process is checked when the lease is granted, because a leader that did hand
    /// over may exit a moment later.
    /// </remarks>
    public Succession SuccessionAt(Grant grant)
    {
        var seen = observer.GetSuccession(grant);
        var wasAbandoned = seen.Previous?.Term == Interlocked.Read(ref _abandonedTerm);
        seen = seen with { WasHandedOver = grant.PreviousTermReleased == true && !wasAbandoned };
        seen = seen with { EndReason = GetObservedEnd(seen) };
        return FailoverRule.Apply(seen, context.Health.HadRealOutage, context.Times);
    }

    public void Doubt() => context.Node.Doubt();

    public void Disconnected(Term term)
    {
        // A successor may be about to lead, so step down on this thread. The leader loop may be waiting for a response.
        if (context.Node.LeaderLoop is { } loop && loop.Leadership.Term == term)
            loop.Renewer.OnDisconnected();
    }

    public void Superseded(Term term)
    {
        if (context.Node.LeaderLoop is { } loop && loop.Leadership.Term == term)
            loop.Renewer.OnSuperseded();
    }

    public bool MayReplace(Leader leader)
    {
        if (_isDisabled || !TryStartFailover())
            return false;

        observer.RecordFailure(leader.Term, "disconnected");
        ElectionLog.FailoverOnDisconnect(context.Logger, context.Labels.Of(leader), context.Election, leader.Term);
        return true;
    }

    public void CannotReplace(string error) =>
        ElectionLog.FailoverOnDisconnectUnavailable(context.Logger, context.Election, error);

    /// <summary>Logs once, and not for side elections, which share the store of the main one.</summary>
    public void ReportLimitation(string limitation)
    {
        if (context.Node.Purpose != CandidatePurpose.Application)
            return;

        var wasReported = Interlocked.Exchange(ref _hasReportedLimitation, true);
        if (!wasReported)
            ElectionLog.GuaranteeWeakened(context.Logger, context.Election, context.Store.Kind, limitation);
    }

    private string? GetObservedEnd(Succession seen)
    {
        if (seen.EndReason is not (null or "died"))
            return seen.EndReason;

        // On a store that is polled, a leader that has handed over often exits before its successor notices.
        var isPolled = StoreCapabilities.Of(context.Store).IsHeldAsync is not null;
        if (isPolled && seen.WasHandedOver)
            return null;

        // The same happens on any store if the successor campaigns late, for example after standby.
        var wasReleasedEarlier = seen.Released && seen.Leaderless > context.Times.RetryPeriod;
        return !wasReleasedEarlier && HasExited(seen.Previous) ? "died" : seen.EndReason;
    }

    /// <summary>Whether this node watches leaders' processes, and knows that this leader's has exited.</summary>
    private bool HasExited(Leader? leader)
    {
        if (!mode.OnProcessExit || leader is null)
            return false;

        var channelName = LivenessSocket.NameIn(leader.Incarnation);
        return channelName is not null && ProcessExitWatch.HasExited(channelName);
    }

    /// <summary>
    /// Refuses an early failover within one lease duration of the previous crash. Whatever crashed one leader may crash
    /// each successor, and waiting for the lease slows that cascade.
    /// </summary>
    private bool TryStartFailover()
    {
        var now = context.Clock.GetTimestamp();
        var previous = Interlocked.Exchange(ref _lastFailoverAt, now);
        return previous == long.MinValue || now - previous >= context.Times.LeaseDuration.ToTicksOf(context.Clock);
    }

    private async Task ReleaseTermOfAsync(Leader exited)
    {
        try
        {
            var term = new Term(context.Election, new CandidateId(exited.NodeId, exited.Incarnation), exited.Term);
            // A leader may hand over and exit between two polls. That is no crash, so it must not delay the next one.
            var isHeldAsync = StoreCapabilities.Of(context.Store).IsHeldAsync;
            if (isHeldAsync is not null && !await isHeldAsync(term))
                return;

            Interlocked.Exchange(ref _abandonedTerm, exited.Term);
            if (!TryStartFailover())
                return;

            using var timeout = new CancellationTokenSource(context.Times.LeaseDuration, context.Clock);
            await context.Store.ReleaseAsync(term, timeout.Token);
            ElectionLog.FailoverOnProcessExit(context.Logger, context.Labels.Of(exited), context.Election, exited.Term);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            // The release failed, so the exited leader's term ends when its lease expires.
        }
    }
}
