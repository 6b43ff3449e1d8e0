using System.Threading.Channels;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;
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
    /// <summary>The maximum number of calls and messages queued for the loop.</summary>
    private const int MostWork = 4096;

    /// <summary>
    /// The log is compacted into a snapshot after this many entries, or after <see cref="SizePerSnapshot"/> bytes of
    /// entry data.
    /// </summary>
    private const int EntriesPerSnapshot = 1000;
    private const int SizePerSnapshot = 1024 * 1024;

    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly string _election;
    private readonly PeerList _peers;
    private readonly string _path;
    private readonly TimeProvider _clock;
    private readonly Random _random;
    private readonly Action<RaftMessage> _send;
    private readonly QuorumReporter _reporter;
    private readonly long _origin;
    private readonly Channel<Work> _work = Channel.CreateBounded<Work>(new BoundedChannelOptions(MostWork) { SingleReader = true });
    private readonly Wake _wake;
    private readonly CancellationTokenSource _closing = new();
    private readonly FanOut<Sighting> _observers;
    private readonly Candidacies _candidacies;
    private readonly Task _running;

    private volatile IReadOnlyCollection<string> _eligible;
    private volatile StoreUnavailableException? _trouble;
    private GroupLog _log = null!;
    private RaftState _raft = null!;
    private ElectionState _state = new();
    private Bid? _stood;
    private long _lookAt = long.MaxValue;
    private long _appliedTo;
    private long _snapshotAt;
    private long _sizeSinceSnapshot;

    /// <remarks><paramref name="send"/> must neither block nor throw.</remarks>
    public Group(
        string election, PeerList peers, string path, TimeProvider clock, Random random, Action<RaftMessage> send, QuorumReporter reporter)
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
        _wake = new Wake(clock, Slice);
        _observers = new FanOut<Sighting>(Observations.Kept, () => reporter.SightingDropped(election));
        _candidacies = new Candidacies(clock);
        _running = Apart.Start(RunAsync);
    }

    /// <summary>The voters (peers that may campaign and vote) as known to this peer.</summary>
    public IReadOnlyCollection<string> Eligible => _eligible;

    private TimeSpan Now => _clock.GetElapsedTime(_origin);

    /// <summary>
    /// Queues a message from another peer. Drops it if the queue is full, because the sender retries.
    /// </summary>
    public void Hear(RaftMessage message)
    {
        if (_trouble is null)
            TryPost(() => _raft.Step(Now, message), static _ => { });
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        _wake.Set();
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
                using (Begin())
                    await TurnAsync();
            }
            catch (Exception failure)
            {
                // Catch every exception: if the loop exited silently, all callers would wait forever.
                Fail(failure as StoreUnavailableException ?? new StoreUnavailableException(
                    failure is IOException or UnauthorizedAccessException
                        ? $"quorum: the log '{_path}' cannot be written: {failure.Message.ReplaceLineEndings(" ")}"
                        : $"quorum: {failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}",
                    failure));
                _reporter.Failed(_election, _trouble!.Message);
                await _wake.WaitUntilAsync(_clock.After(PauseAfterFailure));
            }
        }

        End();
    }

    private GroupLog Begin()
    {
        _log = GroupLog.Open(_path, _peers.Self, _election, afterFailure: _trouble is not null);
        if (_log.CutOff > 0)
            _reporter.CutOff(_election, _path, _log.CutOff);
        var restored = _log.Restored;
        _raft = new RaftState(
            new RaftSettings { Self = _peers.Self, Peers = _peers.All, InitialEligible = _peers.Initial }, restored, _random, Now);
        _state = restored.Snapshot is { } snapshot ? ElectionState.Load(snapshot.Data) : new ElectionState();
        _appliedTo = _snapshotAt = restored.Snapshot?.Index ?? 0;
        _sizeSinceSnapshot = 0;
        _stood = null;
        ForgetSeat();
        _trouble = null;
        return _log;
    }

    private async Task TurnAsync()
    {
        Settle();
        while (!_closing.IsCancellationRequested)
        {
            while (_work.Reader.TryRead(out var work))
            {
                work.Run();
                Settle();
                TickIfDue();
            }

            TickIfDue();
            await _wake.WaitUntilAsync(Math.Min(_lookAt, Math.Min(ToTimestamp(_raft.WakeAt), NextLook)));
        }
    }

    private void TickIfDue()
    {
        if (Now >= _raft.WakeAt)
            _raft.Tick(Now);
        LookAgain();
        Settle();
    }

    /// <summary>Processes <see cref="Ready"/> batches until Raft has no more work.</summary>
    private void Settle()
    {
        do
        {
            while (_raft.TakeReady() is { } ready)
                Do(ready);
        }
        while (StandForBest());
        // Everything received from the leader has been persisted by now.
        if (_log.Forgotten && !_raft.HasForgotten)
            _log.BroughtUpToDate();
        if (!_raft.Eligible.SequenceEqual(_eligible))
            _eligible = [.. _raft.Eligible];
        TellSeat();
    }

    private void Do(Ready ready)
    {
        if (ready.MustStore)
            _log.Store(ready);
        foreach (var message in ready.Messages)
            _send(message);
        if (ready.Restores)
        {
            _state = ElectionState.Load(ready.Snapshot!.Data);
            _appliedTo = _snapshotAt = ready.Snapshot.Index;
            _sizeSinceSnapshot = 0;
        }

        foreach (var entry in ready.Committed)
            Apply(entry);
        foreach (var news in ready.Events)
            Hear(news);
        if (_appliedTo - _snapshotAt >= EntriesPerSnapshot || _sizeSinceSnapshot >= SizePerSnapshot)
        {
            _raft.Compact(_appliedTo, _state.Save());
            _snapshotAt = _appliedTo;
            _sizeSinceSnapshot = 0;
        }
    }

    private void Apply(LogEntry entry)
    {
        _state.Apply(entry);
        _appliedTo = entry.Index;
        _sizeSinceSnapshot += entry.Data.Length;
        Proposed(entry);
    }

    private void Hear(RaftEvent news)
    {
        switch (news)
        {
            case Elected elected:
                Grant(elected);
                break;
            case Lost lost:
                Lose(lost);
                break;
            case RoundConfirmed round:
                Confirmed(round);
                break;
            case LeaderSeen seen:
                Promised(seen.Term, seen.Until);
                break;
            case SeatVacated vacated:
                Vacated(vacated.Term);
                break;
            case MajorityMissing missing:
                _reporter.Majority(_election, missing.Reachable, missing.Eligible);
                break;
            case MajorityBack:
                _reporter.Majority(_election, _eligible.Count, _eligible.Count);
                break;
        }
    }

    /// <summary>Campaigns on behalf of the best candidacy waiting at this peer.</summary>
    /// <returns>Whether the bid submitted to Raft changed.</returns>
    private bool StandForBest()
    {
        var best = _candidacies.Best(_raft.Term, out _lookAt);
        var bid = best is null ? null : _candidacies.BidOf(best);
        if (bid == _stood)
            return false;
        _stood = bid;
        if (bid is null)
            _raft.Withdraw(Now);
        else
            _raft.Stand(Now, bid);
        return true;
    }

    private void Grant(Elected elected)
    {
        // Winning clears the bid in Raft, so the next waiting candidacy must be submitted again.
        _stood = null;
        var holder = Holder.Parse(elected.Holder)!;
        if (_candidacies.Take(holder) is { } waiting &&
            waiting.Granted.TrySetResult(new Grant(new Term(_election, holder.Id, elected.Term), ToTimestamp(elected.AnchoredAt))))
        {
            _held = (elected.Term, holder.Id);
            _holder = waiting.Candidacy;
            return;
        }

        // The candidacy withdrew during the election. Release the term so that other candidates are not blocked.
        _raft.Transfer(Now, elected.Term);
    }

    /// <summary>Records the error and fails all pending calls. The in-memory Raft state is not used again.</summary>
    private void Fail(StoreUnavailableException trouble)
    {
        _trouble = trouble;
        ForgetCalls(trouble);
    }

    private void End()
    {
        _work.Writer.TryComplete();
        var ended = new ObjectDisposedException(nameof(QuorumStore));
        ForgetCalls(ended);
        _observers.Complete(ended);
    }

    private long ToTimestamp(TimeSpan now) => now == TimeSpan.MaxValue ? long.MaxValue : _origin + now.ToTicksOf(_clock);

    private sealed record Work(Action Run, Action<Exception> Fail);
}
