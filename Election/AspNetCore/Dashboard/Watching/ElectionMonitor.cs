using AspireElection.Dashboard.Partitioning;
using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// Maintains the latest snapshot of one election by reading the store. The election page renders the snapshot and
/// therefore never waits for the store.
/// </summary>
internal sealed class ElectionMonitor(
    string election, string kind, TimeProvider clock, ChangeSignal changed, ViewerActivity viewers, ILogger logger)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxUpdateInterval = TimeSpan.FromSeconds(15);

    /// <summary>The largest plausible amount by which the store's clock can be ahead of this process's clock.</summary>
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromDays(1);

    /// <summary>
    /// Slightly more than the election page's render interval. If less than this remains of a lease, its renewal is
    /// rendered immediately, or the bar that shows the remaining lease time could reach zero before the next regular
    /// rendering.
    /// </summary>
    private static readonly TimeSpan RenderMargin = TimeSpan.FromSeconds(1.2);

    /// <summary>
    /// The delays between reads of the election's history after a leader change. The history entry is written about 10
    /// ms after the change, or 100 ms on a busy machine, and is updated when the first job runs. The last delay
    /// repeats.
    /// </summary>
    private static readonly TimeSpan[] HistoryDelays =
        [.. new[] { 0.1, 0.2, 0.2, 0.2, 0.2, 0.3, 1, 4, 15 }.Select(TimeSpan.FromSeconds)];

    private readonly OutageDetector _outages = new(kind, clock);
    private readonly Lock _gate = new();
    private readonly TimedReader _reads = new(ReadTimeout);
    private readonly TimedReader _historyReads = new(ReadTimeout);
    private readonly ChangeSignal _leaderChanged = new();
    private readonly ObservedHistory _history = new();
    private TaskCompletionSource _nextListRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MonitorSnapshot _snapshot = new(election, kind);
    private volatile Task _catchingUp = Task.CompletedTask;
    private bool _historyRead;

    public MonitorSnapshot Snapshot => _catchingUp.IsCompleted
        ? Volatile.Read(ref _snapshot)
        : Volatile.Read(ref _snapshot) with { IsComplete = false };

    /// <summary>This host's candidate, which also knows the jobs that no leader has recorded yet, or null.</summary>
    public Candidate? LocalCandidate { get; init; }

    /// <summary>Completes when a read of the members and jobs that has not started yet has ended.</summary>
    public Task NextListRead => Volatile.Read(ref _nextListRead).Task;

    public PartitionMonitor Partitions { get; } = new(election, clock, viewers);

    private bool HasReadLeaseAndLists =>
        _outages.HasEverSucceeded(StoreRead.Lease) && _outages.HasEverSucceeded(StoreRead.Lists);

    public Task RunAsync(IElectionStore store, CancellationToken stopping) => Task.WhenAll(
        ObserveAsync(store, stopping),
        ReadAsync(store, stopping),
        ReadHistoryAsync(store, stopping),
        Partitions.RunAsync(store, ApplyPartitions, stopping));

    /// <summary>
    /// Completes when the snapshot is current. Without viewers, members and jobs are rarely read and partitions never,
    /// so the snapshot is incomplete until all of them have been read again.
    /// </summary>
    public Task CatchUpAsync()
    {
        if (viewers.HasViewers)
            return _catchingUp;
        var reads = _catchingUp = Task.WhenAll(NextListRead, Partitions.RequestReadAsync());
        reads.GetAwaiter().OnCompleted(changed.Raise);
        return reads;
    }

    /// <summary>Records that a failover test has just killed a process, which led the given term or none.</summary>
    public void RecordKill(CandidateId node, long? term)
    {
        lock (_gate)
        {
            if (term is { } led)
                _history.MarkKilled(led, clock.GetUtcNow());

            var listed = _snapshot.Killed.Where(killed => _snapshot.Members.Any(member => member.Id == killed));
            Volatile.Write(ref _snapshot, _snapshot with { Killed = [.. listed, node] });
        }

        changed.Raise();
    }

    /// <summary>Records the result of probing the leader of a term.</summary>
    public void RecordProbe(long term, DateTimeOffset sentAt, ProbeResult result)
    {
        bool isUrgent;
        lock (_gate)
        {
            var before = _snapshot;
            var after = before with { Liveness = LeaderLiveness.After(before.Liveness, term, sentAt, result) };
            if (after.Liveness is { EndedAt: { } end })
                _history.MarkUnresponsive(after.Liveness.Term, end, after.Liveness.LedUntilEnd);
            else
                _history.MarkResponsive(term);
            isUrgent = IsUrgent(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isUrgent)
            changed.Raise();
    }

    private async Task ObserveAsync(IElectionStore store, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            // Observing the lease can fail silently, so the observation is restarted whenever an expected update is
            // overdue.
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            timeout.CancelAfter(ReadTimeout);
            var hasObserved = false;
            try
            {
                await foreach (var observation in store.ObserveAsync(election, timeout.Token))
                {
                    hasObserved = true;
                    var leader = Snapshot.Leader?.Term;
                    Apply(StoreRead.Lease, p => p.With(new StoreTime(store, clock).FromStore(observation), clock));
                    if (Snapshot.Leader?.Term != leader)
                        _leaderChanged.Raise();
                    timeout.CancelAfter(TimeUntilOverdue());
                }
            }
            catch (OperationCanceledException) when (hasObserved || stopping.IsCancellationRequested)
            {
                continue;
            }
            catch (Exception exception)
            {
                RecordError(StoreRead.Lease, exception);
            }

            await DelayAsync(GracePeriod, stopping);
        }
    }

    private async Task ReadAsync(IElectionStore store, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var read = Interlocked.Exchange(ref _nextListRead, new(TaskCreationOptions.RunContinuationsAsynchronously));
            try
            {
                var (members, work) = await _reads.ReadAsync(
                    async timeout =>
                        (
                            await store.ListAsync(election, timeout),
                            await JobStateReader.ReadAsync(
                                store, election, LocalCandidate?.Work.Prepare().InitialStates ?? [], timeout)),
                    stopping);
                // A heartbeat far in the future is discarded, because it would make all other members look
                // unresponsive.
                var latest = clock.GetUtcNow() + MaxClockSkew;
                var others = members.Where(member => !IsOwnObserver(member));
                members = WithoutOldIncarnations(
                    [.. others.Select(m => m.LastHeartbeat > latest ? m with { LastHeartbeat = default } : m)]);
                var reports = ProblemReporter.Read(work.Commands).ToList();
                Apply(
                    StoreRead.Lists,
                    p => p with
                    {
                        Members = members,
                        Jobs = work.Jobs,
                        Commands = work.Commands,
                        Reports = reports,
                        HasLists = true,
                    });
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested)
                    RecordError(StoreRead.Lists, exception);
            }

            read.SetResult();
            try
            {
                // A failed read is repeated promptly even without viewers, or the outage would outlast its cause.
                if (_outages.HasLastAttemptSucceeded(StoreRead.Lists))
                    await viewers.DelayAsync(ReadInterval, stopping);
                else
                    await DelayAsync(ReadInterval, stopping);
            }
            catch (OperationCanceledException)
            {
                // The loop condition handles cancellation.
            }
        }
    }

    private async Task ReadHistoryAsync(IElectionStore store, CancellationToken stopping)
    {
        var reads = 0;
        while (!stopping.IsCancellationRequested)
        {
            var change = _leaderChanged.Next;
            // After a failed history read, wait for the regular read interval instead of the short delays that follow a
            // leader change, to spare a recovering store.
            var delay = ReadInterval;
            try
            {
                var history = await _historyReads.ReadAsync(
                    timeout => Transition.ReadAllAsync(store, election, timeout), stopping);
                ApplyHistory(p =>
                    p with
                    {
                        History = _history.Merge(history),
                        LostUpToTerm = _history.LostUpToTerm,
                        HistoryError = null,
                    });
                delay = HistoryDelays[Math.Min(reads++, HistoryDelays.Length - 1)];
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested)
                    RecordHistoryError(exception);
                reads = 0;
            }

            if (await change.CompletesWithinAsync(delay, clock, stopping))
                reads = 0;
        }
    }

    /// <summary>
    /// Applies the result of reading the history of leader changes. The history is informational, so it affects neither
    /// the status of the election nor whether the store counts as available.
    /// </summary>
    private void ApplyHistory(Func<MonitorSnapshot, MonitorSnapshot> change)
    {
        bool isUrgent;
        lock (_gate)
        {
            _historyRead = true;
            var before = _snapshot;
            var after = change(before) with { IsComplete = HasReadLeaseAndLists };
            isUrgent = IsUrgent(before, after) || after.HistoryError != before.HistoryError ||
                !AreSame(before.History, after.History);
            Volatile.Write(ref _snapshot, after);
        }

        if (isUrgent)
            changed.Raise();
    }

    /// <summary>A failed read of partitions is shown with its service, and does not count as an outage.</summary>
    private void ApplyPartitions(IReadOnlyList<PartitionedSnapshot> services)
    {
        lock (_gate)
            Volatile.Write(ref _snapshot, _snapshot with { Partitioned = services });
    }

    /// <summary>
    /// Whether a change to the election's snapshot must be rendered immediately. Changes to members and jobs wait for
    /// the next regular rendering: with many elections, rendering after every read would resend the election page at
    /// the maximum rate.
    /// </summary>
    private bool IsUrgent(MonitorSnapshot before, MonitorSnapshot after) =>
        after.Outage != before.Outage || after.IsComplete != before.IsComplete
        || after.Liveness?.UnresponsiveSince != before.Liveness?.UnresponsiveSince
        || after.Leader?.Term != before.Leader?.Term || after.Vacancy != before.Vacancy
        || (after.LeaseEndsAt != before.LeaseEndsAt && before.LeaseRemaining(clock) < RenderMargin);

    private static bool AreSame(IReadOnlyList<Transition> one, IReadOnlyList<Transition> other) =>
        one.Count == other.Count
        && one.Zip(other).All(p =>
            p.First with { Steps = p.Second.Steps } == p.Second && p.First.Steps.SequenceEqual(p.Second.Steps));

    /// <summary>
    /// Whether a member is the observer that serves this page, or did before a restart. Listing it would make an
    /// election without workers look alive.
    /// </summary>
    private bool IsOwnObserver(Member member) =>
        LocalCandidate is { Context.Node.IsObserver: true } own &&
        member.Role == Role.Observer && member.Id.NodeId == own.Id.NodeId;

    /// <summary>
    /// Removes the previous incarnations of restarted nodes, which are those with no heartbeat since the newest
    /// incarnation joined.
    /// </summary>
    private static IReadOnlyList<Member> WithoutOldIncarnations(IReadOnlyList<Member> members)
    {
        var joined = members.GroupBy(m => m.Id.NodeId, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => g.Max(m => m.Joined), StringComparer.Ordinal);
        return joined.Count == members.Count
            ? members
            : [.. members.Where(m => m.Joined == joined[m.Id.NodeId] || m.LastHeartbeat > joined[m.Id.NodeId])];
    }

    private TimeSpan TimeUntilOverdue()
    {
        if (Snapshot.Leader is null)
            return MaxUpdateInterval;
        var left = Snapshot.LeaseRemaining(clock);
        if (left <= TimeSpan.Zero)
            return GracePeriod;
        if (left > MaxUpdateInterval)
            return MaxUpdateInterval;
        return left + GracePeriod;
    }

    private void Apply(StoreRead read, Func<MonitorSnapshot, MonitorSnapshot> change)
    {
        bool isUrgent;
        lock (_gate)
        {
            var now = clock.GetUtcNow();
            var before = _snapshot;
            var outage = _outages.RecordSuccess(read, before);
            var after = change(before) with
            {
                IsComplete = HasReadLeaseAndLists && _historyRead,
                LastResponseAt = now,
                Outage = outage,
            };
            // A leader that campaigned before it listened has no address in its lease.
            if (after.Leader is { Address: null } leader && after.Members.FirstOrDefault(after.IsLedBy) is { } member)
                after = after with { Leader = leader with { Address = member.Address } };
            if (before.Outage is not null && outage is null)
            {
                after = after with { RecoveredAt = now };
                PageLog.StoreRecovered(logger, kind, election, (now - before.Outage.Since).TotalSeconds);
            }

            isUrgent = IsUrgent(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isUrgent)
            changed.Raise();
    }

    private void RecordHistoryError(Exception exception)
    {
        if (!_historyRead)
        {
            _outages.RecordFirstReadError(exception);
            if (_outages.IsSlowStart(LocalCandidate))
                return;
        }

        ApplyHistory(p => p with { HistoryError = StoreOutage.Describe(kind, exception) });
    }

    private void RecordError(StoreRead read, Exception exception)
    {
        if (!_outages.HasEverSucceeded(read))
        {
            _outages.RecordFirstReadError(exception);
            if (_outages.IsSlowStart(LocalCandidate))
                return;
        }

        bool isUrgent;
        lock (_gate)
        {
            var before = _snapshot;
            var outage = _outages.RecordFailure(read, exception, before);
            if (before.Outage is null)
                PageLog.StoreUnavailable(logger, kind, election, outage.Message);
            var after = before with { Outage = outage };
            isUrgent = IsUrgent(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isUrgent)
            changed.Raise();
    }

    private async Task DelayAsync(TimeSpan delay, CancellationToken stopping)
    {
        try
        {
            await Task.Delay(delay, clock, stopping);
        }
        catch (OperationCanceledException)
        {
            // The caller's loop condition handles cancellation.
        }
    }
}
