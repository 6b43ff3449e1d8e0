using AspireElection.History;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Represents this node's leadership for one term: its fencing token, its trust window and the cancellation tokens that
/// signal its end. Dispose it to resign.
/// </summary>
public sealed class Leadership : IAsyncDisposable, IDeadline
{
    private readonly TrustWindow _window;
    private readonly ElectionThreads _threads;
    private readonly TimeProvider _clock;
    private readonly ILeadershipOwner _owner;
    private LazyCancellation _resigning;
    private LazyCancellation _lost;
    private LazyCancellation _stopping;
    private LazyCancellation _ended;
    private LazyCompletion _endNotified;
    private LazyCompletion _endRecorded;
    private PoolUsage? _poolUsage;
    private int _holders;
    private LossReasonLatch _stopReason;
    private LossReasonLatch _lossReason;
    private long _endedAt;

    internal Leadership(
        Term term,
        DateTimeOffset since,
        TrustWindow window,
        TimeProvider clock,
        ElectionThreads threads,
        ILeadershipOwner owner)
    {
        Term = term;
        Since = since;
        _window = window;
        _clock = clock;
        _threads = threads;
        _owner = owner;
    }

    /// <summary>Gets the term of this leadership.</summary>
    public Term Term { get; }

    /// <summary>
    /// Gets the fencing token. Pass it with every write that must be refused if it comes from a former leader.
    /// </summary>
    public long Token => Term.Token;

    /// <summary>
    /// Gets the time at which this node became the leader, by its wall clock. That clock can jump, so the value must
    /// not decide who leads.
    /// </summary>
    public DateTimeOffset Since { get; }

    /// <summary>
    /// Gets a lower bound of how long the election had no leader before this term, as observed by this node, or null if
    /// it is unknown.
    /// </summary>
    /// <remarks>
    /// If this node did not observe the end of the previous term, the time counts from the end of that leader's trust
    /// window, although it may have stopped working earlier. If this node has missed the last renewals, such as while
    /// it was cut off from the store, the value is only an estimate.
    /// </remarks>
    public TimeSpan? LeaderlessBefore { get; internal init; }

    /// <summary>Gets a value indicating whether this node is still the leader. Once false, it stays false.</summary>
    /// <remarks>
    /// Each call reads a clock that keeps running while the machine is suspended. It does not allocate.
    /// </remarks>
    public bool IsTrusted => _window.IsOpen;

    /// <summary>
    /// Gets how long this node remains the leader if no further renewal is confirmed, or zero if the leadership has
    /// ended.
    /// </summary>
    public TimeSpan TrustLeft
    {
        get
        {
            var until = _window.Until;
            return until == long.MinValue ? TimeSpan.Zero : _clock.Until(until);
        }
    }

    /// <summary>
    /// Gets a token that is canceled when the leader's work should stop. On a resignation, it is canceled while the
    /// lease is still held and renewed. It is always canceled no later than <see cref="Lost"/>.
    /// </summary>
    public CancellationToken Resigning => _resigning.Token;

    /// <summary>
    /// Gets a token that is canceled when the leadership has ended and another node may be the leader. The candidate's
    /// state is updated first. The cancellation does not wait for logs, telemetry or callbacks.
    /// </summary>
    /// <remarks>
    /// If work outlasts <see cref="ElectionOptions.DrainLimit"/> in a handover, the token is canceled at that limit,
    /// and the node keeps its lease until the work has ended.
    /// </remarks>
    public CancellationToken Lost => _lost.Token;

    /// <summary>
    /// Gets the time at which the leadership ended, by this node's wall clock, or null until the end has been
    /// processed. If the process was paused, this is the actual end rather than the later time at which it was
    /// detected. For display only.
    /// </summary>
    public DateTimeOffset? EndedAt
    {
        get
        {
            var ticks = Volatile.Read(ref _endedAt);
            return ticks > 0 ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;
        }
    }

    /// <summary>Gets the reason why the leadership ended, or null if it has not ended.</summary>
    public LossReason? EndedBecause => _lossReason.Value;

    /// <summary>
    /// Resigns: cancels <see cref="Resigning"/>, waits until the leader's work has ended, and then releases the lease.
    /// Called from that work, it does not wait.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        // A caller that did not get this leadership from CampaignAsync was never counted as a holder.
        if (Interlocked.Decrement(ref _holders) < 0)
            Interlocked.Increment(ref _holders);

        return new ValueTask(_owner.ResignAsync(this));
    }

    /// <summary>
    /// The library's counterpart of <see cref="Resigning"/>, on which the application's callbacks may block. Pass it to
    /// a store or the application only through <see cref="Isolate"/> or <see cref="ElectionThreads.Forward"/>.
    /// </summary>
    internal CancellationToken Stopping => _stopping.Token;

    /// <summary>The library's counterpart of <see cref="Lost"/>, with the rule of <see cref="Stopping"/>.</summary>
    internal CancellationToken Ended => _ended.Token;

    /// <inheritdoc cref="IsolatedCancellation"/>
    internal IsolatedCancellation Isolate(CancellationToken shared) => _threads.Isolate(shared);

    /// <summary>Waits for a task until the work must stop. The caller never continues on the shared token.</summary>
    internal async Task WaitUnlessStoppingAsync(Task task)
    {
        using var stopping = Isolate(Stopping);
        await task.WaitAsync(stopping.Token);
    }

    /// <summary>Whether a caller that got this instance from a campaign has not disposed it yet.</summary>
    internal bool IsHeld => Volatile.Read(ref _holders) > 0;

    /// <summary>Registers a caller whose work lasts until it calls <see cref="DisposeAsync"/>.</summary>
    internal Leadership Hold()
    {
        Interlocked.Increment(ref _holders);
        return this;
    }

    internal bool Extend(long trustedUntil) => _window.Extend(trustedUntil);

    /// <summary>Completes after the end has been published, logged and measured.</summary>
    internal Task EndNotified => _endNotified.Task;

    /// <summary>Completes when the last handover note of the term has been written, or could not be.</summary>
    internal Task EndRecorded => _endRecorded.Task;

    /// <summary>Whether the lease is kept until the process exits, instead of being released.</summary>
    internal bool EndsWithProcess { get; set; }

    internal void OnEndRecorded() => _endRecorded.Set();

    /// <summary>
    /// The timestamp at which <see cref="End"/> must be called, or <see cref="long.MinValue"/> once it has been.
    /// Reading <see cref="IsTrusted"/> can close the trust window without notifying anyone, so a closed window does not
    /// imply that the leadership was ended.
    /// </summary>
    internal long EndDueAt => EndedBecause is null ? Math.Max(_window.Until, 0) : long.MinValue;

    long IDeadline.ExpiresAt => EndDueAt;

    void IDeadline.Expire() => End(LossReason.Expired);

    /// <summary>Counts the pool threads that execute the jobs, migration steps and services of this term.</summary>
    internal PoolUsage PoolUsage => LazyInitializer.EnsureInitialized(ref _poolUsage, static () => new PoolUsage());

    /// <summary>The time since this node became the leader.</summary>
    internal TimeSpan Age => _clock.GetElapsedTime(StartedAt);

    /// <summary>The timestamp at which this node became the leader.</summary>
    internal long StartedAt { get; init; }

    /// <summary>The timestamp at which the trust window closed. Valid only after it has closed.</summary>
    internal long EndedAtTimestamp => _window.EndedAt!.Value;

    /// <summary>
    /// What this node knew of the previous term. Empty if it has no leader work to record the history.
    /// </summary>
    internal Succession Succession { get; init; } = Succession.None;

    /// <summary>
    /// The context whose current activity is the span that led up to this term, or null without tracing. An activity
    /// that has stopped cannot be made current in any other way.
    /// </summary>
    internal ExecutionContext? TakeoverContext { get; set; }

    /// <summary>
    /// Why the leader work was signaled to stop, or null if it was not. The leadership may still end for a different
    /// reason.
    /// </summary>
    internal LossReason? StopReason => _stopReason.Value;

    internal void SignalStop(LossReason reason)
    {
        // Every caller cancels, because the first may be preempted while another goes on to cancel Lost.
        _stopReason.TrySet(reason);
        _resigning.Cancel(_threads);
        _stopping.Cancel(_threads);
    }

    /// <summary>Cancels <see cref="Lost"/> ahead of the end, which waits for work that may observe only that.</summary>
    internal void SignalOverrun() => _lost.Cancel(_threads);

    /// <summary>
    /// Ends the leadership: updates the state, cancels the work, and then reports. Only the first call has an effect
    /// and returns true.
    /// </summary>
    /// <param name="reason">Why it ends. If it has expired or is lost, this thread runs no application code.</param>
    /// <param name="reportCause">Logs further details after the end itself has been reported.</param>
    internal bool End(LossReason reason, Action? reportCause = null)
    {
        // Set the loss reason first, because the deadline thread would record the leadership as expired if it found the
        // trust window closed without a reason.
        var isFirst = _lossReason.TrySet(reason);
        _window.Close();
        if (!isFirst)
            return false;

        var ended = _clock.GetUtcNow() - _clock.GetElapsedTime(_window.EndedAt!.Value);
        Volatile.Write(ref _endedAt, ended.UtcTicks);
        _owner.OnEnded(this);

        SignalStop(reason);
        _lost.Cancel(_threads);
        _ended.Cancel(_threads);

        _owner.PublishEnd(this, reason, ended);
        // A thread that detects a failure may have further terms to end. A handover ends in the term's own loop, which
        // reports before it releases the lease, so that the logs of two nodes never show overlapping terms.
        if (reason is LossReason.Expired or LossReason.Lost)
            _ = _threads.StartReport(Report);
        else
            Report();

        return true;

        void Report()
        {
            try
            {
                _owner.ReportEnd(this, reason, ended);
                reportCause?.Invoke();
            }
            finally
            {
                _endNotified.Set();
            }
        }
    }
}
