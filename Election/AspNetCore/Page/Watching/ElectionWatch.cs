using AspireElection.History;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// Maintains the latest snapshot of one election by reading the store without joining the election. The page renders
/// the snapshot and therefore never waits for the store.
/// </summary>
internal sealed class ElectionWatch(string election, string kind, TimeProvider clock, ChangeSignal changed, Viewers viewers, ILogger logger)
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReadPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookAnew = TimeSpan.FromSeconds(15);

    /// <summary>The largest plausible amount by which the store's clock can be ahead of this one.</summary>
    private static readonly TimeSpan OtherClocks = TimeSpan.FromDays(1);

    /// <summary>
    /// Slightly more than the render interval. If less than this remains of a lease, its renewal is rendered
    /// immediately, or the bar could reach zero before the next regular rendering.
    /// </summary>
    private static readonly TimeSpan UntilNextRendering = TimeSpan.FromSeconds(1.2);

    /// <summary>
    /// The delays between history reads after a leader change. The entry is written about 10 ms after the change, or
    /// 100 ms on a busy machine, and is updated when the first job runs. The last delay repeats.
    /// </summary>
    private static readonly TimeSpan[] HistoryPeriods =
        [.. new[] { 0.1, 0.2, 0.2, 0.2, 0.2, 0.3, 1, 4, 15 }.Select(TimeSpan.FromSeconds)];

    private readonly DateTimeOffset _startedAt = clock.GetUtcNow();
    private readonly Lock _gate = new();
    private readonly BoundedRead _reads = new(Bound);
    private readonly BoundedRead _historyReads = new(Bound);
    private readonly ChangeSignal _leaderChanged = new();
    private readonly SeenHistory _history = new();
    private ElectionPicture _snapshot = new(election, kind);
    private bool _seatSeen;
    private bool _listsRead;
    private bool _historyRead;
    private string? _seatTrouble;
    private string? _listTrouble;

    public ElectionPicture Snapshot => Volatile.Read(ref _snapshot);

    public Task RunAsync(IElectionStore store, CancellationToken stopping) =>
        Task.WhenAll(ObserveAsync(store, stopping), ReadAsync(store, stopping), ReadHistoryAsync(store, stopping));

    /// <summary>Records the result of probing the leader of a term.</summary>
    public void Called(long term, DateTimeOffset sentAt, CallAnswer answer)
    {
        bool isNews;
        lock (_gate)
        {
            var before = _snapshot;
            var after = before with { Life = LeaderLife.After(before.Life, term, sentAt, answer) };
            if (after.Life is { EndedAt: { } end })
                _history.Ended(after.Life.Term, end);
            else
                _history.GoesOn(term);
            isNews = IsNews(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isNews)
            changed.Raise();
    }

    private async Task ObserveAsync(IElectionStore store, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            // An observation can fail silently, so it is restarted whenever an expected update is overdue.
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            limit.CancelAfter(Bound);
            var heard = false;
            try
            {
                await foreach (var sighting in store.ObserveAsync(election, limit.Token))
                {
                    heard = true;
                    var leader = Snapshot.Leader?.Term;
                    Take(p => p.With(new StoreTime(store, clock).FromStore(sighting), clock), ref _seatTrouble, ref _seatSeen);
                    if (Snapshot.Leader?.Term != leader)
                        _leaderChanged.Raise();
                    limit.CancelAfter(UntilOverdue());
                }
            }
            catch (OperationCanceledException) when (heard || stopping.IsCancellationRequested)
            {
                continue;
            }
            catch (Exception exception)
            {
                Fail(exception, ref _seatTrouble);
            }

            await PauseAsync(Grace, stopping);
        }
    }

    private async Task ReadAsync(IElectionStore store, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var (members, jobs) = await _reads.AskAsync(
                    async limit => (await store.ListAsync(election, limit), await JobState.ReadAllAsync(store, election, limit)),
                    stopping);
                // A heartbeat far in the future is discarded, because it would make all other members look
                // unresponsive.
                var latest = clock.GetUtcNow() + OtherClocks;
                members = WithoutFormerLives([.. members.Select(m => m.LastHeartbeat > latest ? m with { LastHeartbeat = default } : m)]);
                Take(p => p with { Members = members, Jobs = jobs }, ref _listTrouble, ref _listsRead);
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested)
                    Fail(exception, ref _listTrouble);
            }

            try
            {
                await viewers.PauseAsync(ReadPeriod, stopping);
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
            // After a failure, use the regular interval instead of the short delays, to spare a recovering store.
            var pause = ReadPeriod;
            try
            {
                var history = await _historyReads.AskAsync(limit => Transition.ReadAllAsync(store, election, limit), stopping);
                TakeHistory(p => p with { History = _history.With(history), LostUpTo = _history.LostUpTo, HistoryTrouble = null });
                pause = HistoryPeriods[Math.Min(reads++, HistoryPeriods.Length - 1)];
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested)
                    TakeHistory(p => p with { HistoryTrouble = StoreTrouble.Describe(kind, exception) });
                reads = 0;
            }

            try
            {
                await ChangeSignal.WaitAsync(change, pause, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                // The loop condition handles cancellation.
            }

            if (change.IsCompleted)
                reads = 0;
        }
    }

    /// <summary>
    /// Applies the result of a history read. The history is informational, so it affects neither the status of the
    /// election nor whether the store counts as available.
    /// </summary>
    private void TakeHistory(Func<ElectionPicture, ElectionPicture> change)
    {
        bool isNews;
        lock (_gate)
        {
            _historyRead = true;
            var before = _snapshot;
            var after = change(before) with { IsComplete = _seatSeen && _listsRead };
            isNews = IsNews(before, after) || after.HistoryTrouble != before.HistoryTrouble || !AreSame(before.History, after.History);
            Volatile.Write(ref _snapshot, after);
        }

        if (isNews)
            changed.Raise();
    }

    /// <summary>
    /// Whether a change must be rendered immediately. Members and jobs wait for the next regular rendering: with many
    /// elections, rendering after every read would resend the page at the maximum rate.
    /// </summary>
    private bool IsNews(ElectionPicture before, ElectionPicture after) =>
        after.Trouble != before.Trouble || after.IsComplete != before.IsComplete
        || after.Life?.SilentSince != before.Life?.SilentSince
        || after.Leader?.Term != before.Leader?.Term || after.Vacancy != before.Vacancy
        || (after.LeaseEndsAt != before.LeaseEndsAt && before.LeaseLeft(clock) < UntilNextRendering);

    private static bool AreSame(IReadOnlyList<Transition> one, IReadOnlyList<Transition> other) =>
        one.Count == other.Count
        && one.Zip(other).All(p => p.First with { Steps = p.Second.Steps } == p.Second && p.First.Steps.SequenceEqual(p.Second.Steps));

    /// <summary>
    /// Removes the previous incarnations of restarted nodes, which are those with no heartbeat since the newest
    /// incarnation joined.
    /// </summary>
    private static IReadOnlyList<Member> WithoutFormerLives(IReadOnlyList<Member> members)
    {
        var joined = members.GroupBy(m => m.Id.NodeId, StringComparer.Ordinal).ToDictionary(g => g.Key, g => g.Max(m => m.Joined), StringComparer.Ordinal);
        return joined.Count == members.Count ? members : [.. members.Where(m => m.Joined == joined[m.Id.NodeId] || m.LastHeartbeat > joined[m.Id.NodeId])];
    }

    private TimeSpan UntilOverdue()
    {
        if (Snapshot.Leader is null)
            return LookAnew;
        var left = Snapshot.LeaseLeft(clock);
        return left <= TimeSpan.Zero ? Grace : left > LookAnew ? LookAnew : left + Grace;
    }

    private void Take(Func<ElectionPicture, ElectionPicture> change, ref string? trouble, ref bool known)
    {
        bool isNews;
        lock (_gate)
        {
            trouble = null;
            known = true;
            var now = clock.GetUtcNow();
            var before = _snapshot;
            var isBack = _seatTrouble is null && _listTrouble is null;
            var after = change(before) with
            {
                IsComplete = _seatSeen && _listsRead && _historyRead,
                HeardAt = now,
                Trouble = isBack ? null : before.Trouble,
            };
            if (before.Trouble is not null && isBack)
                PageLog.StoreRecovered(logger, kind, election, (now - before.Trouble.Since).TotalSeconds);
            isNews = IsNews(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isNews)
            changed.Raise();
    }

    private void Fail(Exception exception, ref string? trouble)
    {
        bool isNews;
        lock (_gate)
        {
            trouble = StoreTrouble.Describe(kind, exception);
            var before = _snapshot;
            if (before.Trouble is null)
                PageLog.StoreUnavailable(logger, kind, election, trouble);
            var after = before with { Trouble = new StoreTrouble(before.Trouble?.Since ?? before.HeardAt ?? _startedAt, trouble) };
            isNews = IsNews(before, after);
            Volatile.Write(ref _snapshot, after);
        }

        if (isNews)
            changed.Raise();
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken stopping)
    {
        try
        {
            await Task.Delay(pause, clock, stopping);
        }
        catch (OperationCanceledException)
        {
            // The caller's loop condition handles cancellation.
        }
    }
}
