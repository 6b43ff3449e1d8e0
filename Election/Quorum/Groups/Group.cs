using System.Threading.Channels;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Stores.Quorum.Storage;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// The Raft group of one election at this peer. A dedicated loop owns the Raft state, persists changes before it sends
/// the messages that depend on them, and completes pending calls.
/// </summary>
/// <remarks>
/// A disk failure is handled like a crash: nothing that was not persisted has been sent. After a delay the loop
/// restarts from the state on disk; until then every call fails with the error.
/// </remarks>
internal sealed partial class Group : IAsyncDisposable
{
    /// <summary>The maximum number of calls and messages queued for the Raft loop.</summary>
    private const int MaxQueuedWork = 4096;

    /// <summary>
    /// The log is compacted into a snapshot after this many entries, or after <see cref="SizePerSnapshot"/> bytes of
    /// entry data.
    /// </summary>
    private const int EntriesPerSnapshot = 1000;
    private const int SizePerSnapshot = 1024 * 1024;

    private static readonly TimeSpan MaxWaitSlice = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly string _election;
    private readonly PeerList _peers;
    private readonly string _path;
    private readonly TimeProvider _clock;
    private readonly Random _random;
    private readonly Action<RaftMessage> _send;
    private readonly QuorumReporter _reporter;
    private readonly long _origin;
    private readonly Channel<WorkItem> _work =
        Channel.CreateBounded<WorkItem>(new BoundedChannelOptions(MaxQueuedWork) { SingleReader = true });
    private readonly WakeSignal _wakeSignal;
    private readonly CancellationTokenSource _closing = new();
    private readonly FanOut<Sighting> _observers;
    private readonly Candidacies _candidacies;
    private readonly Task _running;

    private volatile IReadOnlyCollection<string> _eligible;
    private volatile StoreUnavailableException? _error;
    private GroupLog _log = null!;
    private RaftState _raft = null!;
    private ElectionState _state = new();
    private Bid? _currentBid;
    private long _recheckAt = long.MaxValue;
    private long _appliedIndex;
    private long _snapshotIndex;
    private long _sizeSinceSnapshot;

    /// <remarks><paramref name="send"/> must neither block nor throw.</remarks>
    public Group(
        string election,
        PeerList peers,
        string path,
        TimeProvider clock,
        Random random,
        Action<RaftMessage> send,
        QuorumReporter reporter)
    {
        _election = election;
        _peers = peers;
        _path = path;
        _clock = clock;
        _random = random;
        _send = send;
        _reporter = reporter;
        _eligible = peers.Initial;
        _origin = clock.GetTimestamp();
        _wakeSignal = new WakeSignal(clock, MaxWaitSlice);
        _observers = new FanOut<Sighting>(Observations.BufferSize, () => reporter.SightingDropped(election));
        _candidacies = new Candidacies(clock);
        _running = DetachedTask.Start(RunAsync);
    }

    /// <summary>The voters (peers that may campaign and vote) as known to this peer.</summary>
    public IReadOnlyCollection<string> Eligible => _eligible;

    private TimeSpan Now => _clock.GetElapsedTime(_origin);

    /// <summary>
    /// Queues a message from another peer. Drops it if the queue is full, because the sender retries.
    /// </summary>
    public void Receive(RaftMessage message)
    {
        if (_error is null)
            TryPost(() => _raft.Step(Now, message), static _ => { });
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        _wakeSignal.Set();
        await _running;
        _closing.Dispose();
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                using (Restore())
                    await RunLoopAsync();
            }
            catch (Exception failure)
            {
                // Catch every exception: if the Raft loop exited silently, all callers would wait forever.
                Fail(failure as StoreUnavailableException ?? new StoreUnavailableException(
                    failure is IOException or UnauthorizedAccessException
                        ? $"quorum: the log '{_path}' cannot be written: {failure.Message.ReplaceLineEndings(" ")}"
                        : $"quorum: {failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}",
                    failure));
                _reporter.Failed(_election, _error!.Message);
                await _wakeSignal.WaitUntilAsync(_clock.After(RestartDelay));
            }
        }

        Close();
    }

    private GroupLog Restore()
    {
        _log = GroupLog.Open(_path, _peers.Self, _election, afterFailure: _error is not null);
        if (_log.TruncatedBytes > 0)
            _reporter.LogTruncated(_election, _path, _log.TruncatedBytes);
        var restored = _log.Restored;
        _raft = new RaftState(
            new RaftSettings { Self = _peers.Self, Peers = _peers.All, InitialEligible = _peers.Initial },
            restored,
            _random,
            Now);
        _state = restored.Snapshot is { } snapshot ? ElectionState.Load(snapshot.Data) : new ElectionState();
        _appliedIndex = _snapshotIndex = restored.Snapshot?.Index ?? 0;
        _sizeSinceSnapshot = 0;
        _currentBid = null;
        ResetLease();
        _error = null;
        return _log;
    }

    private async Task RunLoopAsync()
    {
        DrainReady();
        while (!_closing.IsCancellationRequested)
        {
            while (_work.Reader.TryRead(out var work))
            {
                work.Run();
                DrainReady();
                TickIfDue();
            }

            TickIfDue();
            await _wakeSignal.WaitUntilAsync(Math.Min(_recheckAt, Math.Min(ToTimestamp(_raft.WakeAt), NextCheckAt)));
        }
    }

    private void TickIfDue()
    {
        if (Now >= _raft.WakeAt)
            _raft.Tick(Now);
        RetryReadsIfDue();
        DrainReady();
    }

    /// <summary>Processes <see cref="Ready"/> batches until Raft has no more work.</summary>
    private void DrainReady()
    {
        do
        {
            while (_raft.TakeReady() is { } ready)
                HandleReady(ready);
        }
        while (UpdateBid());
        // Everything received from the leader has been persisted by now.
        if (_log.HasLostState && !_raft.HasLostState)
            _log.MarkRecovered();
        if (!_raft.Eligible.SequenceEqual(_eligible))
            _eligible = [.. _raft.Eligible];
        PublishLease();
    }

    private void HandleReady(Ready ready)
    {
        if (ready.MustPersist)
            _log.Store(ready);
        foreach (var message in ready.Messages)
            _send(message);
        if (ready.RestoresSnapshot)
        {
            _state = ElectionState.Load(ready.Snapshot!.Data);
            _appliedIndex = _snapshotIndex = ready.Snapshot.Index;
            _sizeSinceSnapshot = 0;
        }

        foreach (var entry in ready.Committed)
            Apply(entry);
        foreach (var raftEvent in ready.Events)
            HandleEvent(raftEvent);
        if (_appliedIndex - _snapshotIndex >= EntriesPerSnapshot || _sizeSinceSnapshot >= SizePerSnapshot)
        {
            _raft.Compact(_appliedIndex, _state.Save());
            _snapshotIndex = _appliedIndex;
            _sizeSinceSnapshot = 0;
        }
    }

    private void Apply(LogEntry entry)
    {
        _state.Apply(entry);
        _appliedIndex = entry.Index;
        _sizeSinceSnapshot += entry.Data.Length;
        CompleteProposal(entry);
    }

    private void HandleEvent(RaftEvent raftEvent)
    {
        switch (raftEvent)
        {
            case Elected elected:
                OnElected(elected);
                break;
            case LeadershipLost lost:
                OnLeadershipLost(lost);
                break;
            case RoundConfirmed round:
                OnRoundConfirmed(round);
                break;
            case LeaderSeen seen:
                ExtendLease(seen.Term, seen.Until);
                break;
            case LeaseVacated vacated:
                OnLeaseVacated(vacated.Term);
                break;
            case MajorityLost missing:
                _reporter.ReportReachability(_election, missing.Reachable, missing.Eligible);
                break;
            case MajorityRestored:
                _reporter.ReportReachability(_election, _eligible.Count, _eligible.Count);
                break;
        }
    }

    /// <summary>Campaigns on behalf of the best candidacy waiting at this peer.</summary>
    /// <returns>Whether the bid submitted to Raft changed.</returns>
    private bool UpdateBid()
    {
        var best = _candidacies.FindBest(_raft.Term, out _recheckAt);
        var bid = best is null ? null : _candidacies.GetBid(best);
        if (bid == _currentBid)
            return false;
        _currentBid = bid;
        if (bid is null)
            _raft.Withdraw(Now);
        else
            _raft.SubmitBid(Now, bid);
        return true;
    }

    private void OnElected(Elected elected)
    {
        // Winning an election clears the candidate's bid in Raft, so the next waiting candidacy must be submitted
        // again.
        _currentBid = null;
        var holder = Holder.Parse(elected.Holder)!;
        if (_candidacies.Remove(holder) is { } waiting &&
            waiting.Granted.TrySetResult(
                new Grant(new Term(_election, holder.Id, elected.Term), ToTimestamp(elected.AnchoredAt))))
        {
            _held = (elected.Term, holder.Id);
            _holder = waiting.Candidacy;
            return;
        }

        // The candidacy withdrew during the election. Release the term so that other candidates are not blocked.
        _raft.Transfer(Now, elected.Term);
    }

    /// <summary>Records the error and fails all pending calls. The in-memory Raft state is not used again.</summary>
    private void Fail(StoreUnavailableException error)
    {
        _error = error;
        FailPendingCalls(error);
    }

    private void Close()
    {
        _work.Writer.TryComplete();
        var disposed = new ObjectDisposedException(nameof(QuorumStore));
        FailPendingCalls(disposed);
        _observers.Complete(disposed);
    }

    private long ToTimestamp(TimeSpan now) =>
        now == TimeSpan.MaxValue ? long.MaxValue : _origin + now.ToTicksOf(_clock);

    private sealed record WorkItem(Action Run, Action<Exception> Fail);
}
