using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>Moves a test's fake clock from one due time to the next, and lets the nodes finish at each.</summary>
/// <param name="jobClock">The clock by which jobs are due, or null for real time.</param>
/// <param name="leaseClock">The clock by which the nodes are awaited.</param>
/// <param name="keys">The partitions of the test.</param>
/// <param name="getLeader">Returns the node that the test has made the leader, or null.</param>
internal sealed class TestTime(
    TimeProvider? jobClock, TimeProvider leaseClock, TestKeys keys, Func<Candidate?> getLeader)
{
    /// <summary>Most steps end within this many turns of the thread pool, which is much faster than a timer.</summary>
    private const int YieldsBeforePolling = 200;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(1);

    /// <summary>How long the clock is not moved for work that has already waited for it once.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(20);

    /// <summary>The lead of a call of the key sources, and the first step for work that waits.</summary>
    private static readonly TimeSpan SmallStep = TimeSpan.FromSeconds(1);

    /// <summary>The jobs and callbacks that have made no progress while the clock did not move.</summary>
    private readonly HashSet<object> _waitsForClock = [];
    private int _isAdvancing;

    private TimeProvider Clock => jobClock!;

    /// <summary>The timestamps of a <c>FakeTimeProvider</c> are ticks, so nothing is rounded.</summary>
    private TimeSpan Now => TimeSpan.FromTicks(Clock.GetTimestamp());

    private IEnumerable<PartitionNode> Nodes => keys.Nodes.Where(node => !node.IsLeaving);

    private ElectionThreads? Threads => getLeader()?.Context.Threads ?? Nodes.FirstOrDefault()?.Service.Context.Threads;

    private IEnumerable<CommandFeed> Feeds => Nodes.Select(node => node.Service.Work)
        .Append(getLeader() is { IsLeader: true } leader ? leader.Work.Workload.Context : null)
        .Select(context => context?.Commands)
        .OfType<CommandFeed>()
        .Distinct();

    public async Task AdvanceAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var advance = FindAdvance(jobClock);
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, DateTimeOffset.MaxValue - Clock.GetUtcNow());
        if (Interlocked.Exchange(ref _isAdvancing, 1) == 1)
            throw new InvalidOperationException($"Another call of {nameof(TestElection.AdvanceAsync)} is in progress.");

        using var advancing = new Undo(() => Volatile.Write(ref _isAdvancing, 0));
        var end = Now + duration;
        await CallKeySourcesAsync(cancellationToken);
        var calledAt = Now;
        var stall = (Progress: default((int, long)), Since: Now);
        while (Now < end)
        {
            var activity = await SettleAsync(isLast: false, cancellationToken);
            var now = Now;
            var target = Min(Min(TimeSpan.FromTicks(activity.NextDueAt), FindNextOccurrence()), end);
            if (stall.Progress != activity.Progress)
                stall = (activity.Progress, now);

            // It is unknown for how long a run waits, so the steps double.
            if (activity.Busy.Count > 0)
                target = Min(target, now + Max(SmallStep, now - stall.Since));

            // A run must find the keys as they are at its time, so the sources are called just before it.
            var callAt = Max(now, target - SmallStep);
            var callsSources = callAt - calledAt >= SmallStep;
            advance(Max(TimeSpan.Zero, (callsSources ? callAt : target) - Now));
            if (callsSources)
            {
                await CallKeySourcesAsync(cancellationToken);
                calledAt = Now;
            }
        }

        await CallKeySourcesAsync(cancellationToken);
        // A paused job records what has come due when it wakes after a read of the commands.
        await ReadCommandsAsync(cancellationToken);
        foreach (var feed in Feeds)
            feed.WakeSchedulers();

        await SettleAsync(isLast: true, cancellationToken);
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;

    /// <summary>This package does not reference the clock's. The trimmer follows these constant names.</summary>
    private static Action<TimeSpan> FindAdvance(TimeProvider? clock)
    {
        var type = Type.GetType(
            "Microsoft.Extensions.Time.Testing.FakeTimeProvider, Microsoft.Extensions.TimeProvider.Testing",
            throwOnError: false);
        if (type is not null && type.IsInstanceOfType(clock) && type.GetMethod("Advance") is { } method)
            return method.CreateDelegate<Action<TimeSpan>>(clock);

        throw new InvalidOperationException(
            $"{nameof(TestElection.AdvanceAsync)} cannot move {clock?.GetType().Name ?? "real time"}. Pass a " +
            $"FakeTimeProvider of the package Microsoft.Extensions.TimeProvider.Testing to {nameof(TestElection)}.");
    }

    /// <summary>A key source may return a key for an occurrence at which no current key is due.</summary>
    private TimeSpan FindNextOccurrence()
    {
        var now = Clock.GetUtcNow();
        var next = Nodes.Where(node => node.KeepsRemovedKeys && node.Service.Definition.TracksListings)
            .Min(node => node.Service.Definition.Work.Schedule!.NextAfter(now));
        return Now + (next - now) ?? TimeSpan.MaxValue;
    }

    private Task CallKeySourcesAsync(CancellationToken cancellationToken) =>
        getLeader() is { IsLeader: true, Work.Workload.Migrator: null or { IsPending: false } } leader
            ? keys.AssignJobsAsync(leader, cancellationToken)
            : Task.CompletedTask;

    private async Task ReadCommandsAsync(CancellationToken cancellationToken)
    {
        foreach (var feed in Feeds)
            await feed.ReadAsync(cancellationToken);
    }

    /// <summary>Waits until all work is idle or stalled, and nothing that it has done causes more.</summary>
    private async Task<TestActivity> SettleAsync(bool isLast, CancellationToken cancellationToken)
    {
        while (true)
        {
            var activity = await UntilIdleOrStalledAsync(isLast, cancellationToken);
            // A run may have requested another job, or may have been the run-once job that holds back partitions.
            await ReadCommandsAsync(cancellationToken);
            await leaseClock.RefreshAsync([.. Nodes.Where(n => n.Service.Gate.Wait is not null)], cancellationToken);
            if (Observe().IsSameAs(activity))
                return activity;
        }
    }

    private async Task<TestActivity> UntilIdleOrStalledAsync(bool isLast, CancellationToken cancellationToken)
    {
        var activity = Observe();
        var progressedAt = leaseClock.GetTimestamp();
        for (var polls = 0; activity.Busy.Count > 0; polls++)
        {
            // The test asserts after the last step, so a run that the clock has just released gets its full time.
            var isExpected = !isLast && activity.Busy.IsSubsetOf(_waitsForClock);
            if (leaseClock.GetElapsedTime(progressedAt) >= (isExpected ? ShortWait : TestWaits.MaxWaitForWork))
            {
                _waitsForClock.UnionWith(activity.Busy);
                break;
            }

            if (polls < YieldsBeforePolling && Threads is { } threads)
                await threads.YieldAsync();
            else
                await Task.Delay(PollPeriod, leaseClock, cancellationToken);

            var earlier = activity;
            activity = Observe();
            if (activity.Progress != earlier.Progress)
                progressedAt = leaseClock.GetTimestamp();
        }

        cancellationToken.ThrowIfCancellationRequested();
        return activity;
    }

    private TestActivity Observe() => new(getLeader(), Nodes, Clock.GetTimestamp());
}
