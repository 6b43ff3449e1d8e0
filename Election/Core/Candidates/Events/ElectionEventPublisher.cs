using System.Runtime.CompilerServices;
using AspireElection.History;
using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>
/// Publishes a candidate's transitions to subscriptions, callbacks, announcements, logs and metrics. Each channel is
/// created when it is first used, because a process may have thousands of elections without listeners.
/// </summary>
internal sealed class ElectionEventPublisher(ElectionContext context, Announcements? shared)
{
    private const int ChangesKept = 256;

    private readonly LocalLeaderMonitor? _localLeader = shared is null || context.Node.IsObserver
        ? null
        : new LocalLeaderMonitor(shared, context.Node.Id, context.Times.TrustDuration, context.Clock);

    private Announcements? _announcements = shared;
    private FanOut<ElectionChange>? _changes;
    private CallbackLoop? _callbacks;
    private int _unreportedDrops;

    public Announcements Announcements
    {
        get
        {
            if (Volatile.Read(ref _announcements) is { } existing)
                return existing;

            var created = new Announcements(context.Election);
            var winner = Interlocked.CompareExchange(ref _announcements, created, null);
            if (winner is not null)
                return winner;

            AnnounceCurrentTerm(created);
            return created;
        }
    }

    private LocalNode Node => context.Node;

    private NodeLabels Labels => context.Labels;

    private FanOut<ElectionChange> Changes
    {
        get
        {
            if (Volatile.Read(ref _changes) is { } existing)
                return existing;

            var created = new FanOut<ElectionChange>(ChangesKept, OnChangeDropped);
            return Interlocked.CompareExchange(ref _changes, created, null) ?? created;
        }
    }

    public Subscription<ElectionChange> Subscribe() => Changes.Subscribe();

    public async IAsyncEnumerable<ElectionChange> ReadChangesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var changes = Subscribe();
        await foreach (var change in changes.ReadAsync(cancellationToken))
            yield return change;
    }

    public void StartCallbacks(ElectionCallbacks callbacks, Func<bool> isContending)
    {
        _callbacks = new CallbackLoop(context, Subscribe(), callbacks, isContending);
        _callbacks.Start();
    }

    /// <summary>Acknowledges the heartbeats of a leader in this process, if the announcements are shared.</summary>
    public Task MonitorLocalLeaderAsync(CancellationToken stopping)
    {
        if (_localLeader is null)
            return Task.CompletedTask;

        return context.Threads.Start(() => _localLeader.RunAsync(stopping));
    }

    /// <summary>Whether the leader runs in this process and has stopped announcing heartbeats.</summary>
    public bool MissesHeartbeatsOf(Leader leader) => _localLeader?.IsUnresponsive(leader) == true;

    public void CampaignStarted(string guarantee) =>
        ElectionLog.CampaignStarted(context.Logger, Labels.Own, context.Election, context.Store.Kind, guarantee);

    public void BecameLeader(Leadership leadership) =>
        Publish(new ElectionChange.BecameLeader(context.Clock.GetUtcNow(), leadership));

    public void Announce()
    {
        if (Volatile.Read(ref _announcements) is { } announcements)
            AnnounceCurrentTerm(announcements);
    }

    public void RecordTermStart(Leadership leadership, Succession succession)
    {
        context.Telemetry.BecameLeader(succession);
        using var span = context.Telemetry.StartTakeover(leadership, succession);
        if (span is not null)
            leadership.TakeoverContext = ExecutionContext.Capture();

        ElectionLog.BecameLeader(context.Logger, Labels.Own, context.Election, leadership.Token);
    }

    public void Renewed(Leadership leadership)
    {
        ElectionLog.Renewed(context.Logger, context.Election, leadership.Token);
        Volatile.Read(ref _announcements)?.PublishHeartbeat(Node.AsLeader(leadership));
    }

    public void WithdrawAnnouncement(Leadership leadership) =>
        Volatile.Read(ref _announcements)?.EndTerm(leadership.Token);

    public void RecordTermEnd(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
        context.Telemetry.LostLeadership(at - leadership.Since, reason);
        ElectionLog.LostLeadership(
            context.Logger, Labels.Own, context.Election, leadership.Token, ElectionTelemetry.Text(reason));
    }

    public void LostLeadership(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
        Publish(new ElectionChange.LostLeadership(at, leadership, reason));
        Publish(new ElectionChange.Leaderless(at));
    }

    /// <param name="leader">The observed leader, or null if the lease is free.</param>
    /// <param name="isSameTerm">Whether this node had lost sight of the leader and now observes its term again.</param>
    public void LeaderChanged(Leader? leader, bool isSameTerm)
    {
        var now = context.Clock.GetUtcNow();
        if (leader is null)
        {
            Publish(new ElectionChange.Leaderless(now));
        }
        else if (isSameTerm)
        {
            Publish(new ElectionChange.LeaderAgain(now, leader));
        }
        else
        {
            // RecordTermStart logs this node's own terms.
            if (leader.Incarnation != Node.Id.Incarnation)
                ElectionLog.NewLeader(context.Logger, Labels.Of(leader), context.Election, leader.Term);

            Publish(new ElectionChange.NewLeader(now, leader));
        }
    }

    /// <summary>Ends all subscriptions, and waits briefly for the remaining callbacks.</summary>
    public Task CompleteAsync()
    {
        Changes.Complete();
        return _callbacks?.StopAsync() ?? Task.CompletedTask;
    }

    /// <summary>Announces the current term, which another thread may end at any time.</summary>
    private void AnnounceCurrentTerm(Announcements announcements)
    {
        var leadership = Node.Leadership;
        if (leadership is null)
            return;

        announcements.PublishLeader(Node.AsLeader(leadership));
        if (!leadership.IsTrusted)
            announcements.EndTerm(leadership.Token);
    }

    /// <summary>A thread that ends terms also publishes changes, so it must not call a metrics listener.</summary>
    private void OnChangeDropped()
    {
        if (Interlocked.Increment(ref _unreportedDrops) == 1)
            _ = context.Threads.StartReport(ReportDrops);
    }

    private void ReportDrops() => context.Telemetry.ChangesDropped(Interlocked.Exchange(ref _unreportedDrops, 0));

    private void Publish(ElectionChange change) => Volatile.Read(ref _changes)?.Publish(change);
}
