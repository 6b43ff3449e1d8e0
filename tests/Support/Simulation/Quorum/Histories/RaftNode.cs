using System.Text;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>A simulated peer: its process (which can crash, pause and slow down), its clock and its disk.</summary>
internal sealed class RaftNode
{
    private readonly RaftHistory _history;
    private readonly SeededRandom _dice;
    private readonly Queue<RaftMessage> _inbox = new();
    private readonly Queue<Action<TimeSpan>> _actions = new();
    private RaftState? _raft;
    private Ready? _storing;
    private int _incarnation;
    private long _pausedUntil;
    private long _slowUntil;
    private long _slowness;
    private long _wakesAt;

    public RaftNode(RaftHistory history, int index, RaftNodePlan plan, SeededRandom dice)
    {
        _history = history;
        _dice = dice;
        Index = index;
        Plan = plan;
        Disk = new RaftDisk();
        Candidate = new SimulatedCandidate(history, this, dice);
        Machine = new RaftMachine(history, this);
    }

    public int Index { get; }

    public RaftNodePlan Plan { get; }

    public RaftDisk Disk { get; }

    public SimulatedCandidate Candidate { get; }

    public RaftMachine Machine { get; private set; }

    public RaftState Raft => _raft!;

    public bool IsUp => _raft is not null;

    public bool IsInTrustWindow => IsUp && _history.Now < Candidate.TrueTrustEnd;

    public bool IsPaused => _history.Now < _pausedUntil;

    public TimeSpan Local => TimeSpan.FromTicks(Plan.Origin + (long)(_history.Now * Plan.Rate));

    public long TrueTime(TimeSpan local) => (long)Math.Ceiling((local.Ticks - Plan.Origin) / Plan.Rate);

    public void Start()
    {
        if (IsUp)
            return;
        _incarnation++;
        _wakesAt = long.MaxValue;
        var settings = new RaftSettings
        {
            Self = Plan.Id,
            Peers = [.. _history.Plan.Nodes.Select(n => n.Id)],
            InitialEligible = [.. _history.Plan.Nodes.Take(_history.Plan.Eligible).Select(n => n.Id)],
            MaxEntriesPerMessage = _history.Plan.MaxEntriesPerMessage,
        };
        _raft = new RaftState(settings, Disk.Restore(), _dice, Local);
        Machine = new RaftMachine(_history, this);
        Machine.Restart(Disk.Snapshot);
        _history.Note(Index, $"starts in term {_raft.Term}, log to {_raft.LastIndex}");
        Candidate.Start(Local, _incarnation);
        Run();
    }

    public void Crash()
    {
        if (!IsUp)
            return;
        if (_storing is { } torn)
            Disk.Tear(torn, _dice);
        _storing = null;
        _inbox.Clear();
        _actions.Clear();
        Candidate.Crash();
        _raft = null;
        _history.Note(Index, "crashes");
    }

    public void PauseUntil(long end)
    {
        _pausedUntil = Math.Max(_pausedUntil, end);
        _history.At(_pausedUntil, Run);
    }

    public void SlowUntil(long end, long slowness) => (_slowUntil, _slowness) = (end, slowness);

    public void Receive(RaftMessage message)
    {
        if (!IsUp || _inbox.Count > 1000)
            return;
        _inbox.Enqueue(message);
        Run();
    }

    /// <summary>Queues an action that runs the next time the peer's simulated process is running.</summary>
    public void Do(Action<TimeSpan> action)
    {
        if (!IsUp)
            return;
        _actions.Enqueue(action);
        Run();
    }

    public void Write() => Do(now => Machine.Write(now));

    public void MakeEligible() => Do(now =>
    {
        var other = _history.Plan.Nodes.FirstOrDefault(n => !Raft.Eligible.Contains(n.Id));
        if (other is not null && Raft.MakeEligible(now, Raft.Term, other.Id).IsAccepted)
            _history.Note(Index, $"makes {other.Id} eligible");
    });

    private void Run()
    {
        for (var i = 0; IsUp && !IsPaused && _storing is null; i++)
        {
            if (i > 10_000)
                throw new RaftFailure("Bounded", $"{Plan.Id} never becomes idle");
            // A real peer may process several Raft messages before it persists anything.
            for (var batch = 1 + _dice.Next(4); batch > 0 && _inbox.TryDequeue(out var message); batch--)
                Raft.Step(Local, message);
            if (_actions.TryDequeue(out var action))
                action(Local);
            Raft.Tick(Local);
            Candidate.Run(Local);
            if (Raft.TakeReady() is { } ready)
                Store(ready);
            else if (_inbox.Count + _actions.Count == 0)
                break;
        }

        if (IsUp && !IsPaused)
            ScheduleWake();
    }

    private void Store(Ready ready)
    {
        _history.Check.CheckElectionSafety(this);
        var duration = ready.MustPersist ? _dice.Between(0, Plan.Fsync + 1) : 0;
        if (_history.Now < _slowUntil)
            duration += _dice.Between(0, _slowness);
        if (duration == 0)
        {
            Finish(ready);
            return;
        }

        _storing = ready;
        var incarnation = _incarnation;
        _history.At(_history.Now + duration, () =>
        {
            if (!IsUp || incarnation != _incarnation)
                return;
            // A paused process's write still completes, but the process does not continue until it resumes.
            if (IsPaused)
            {
                _history.At(_pausedUntil, () => OnStored(incarnation));
                return;
            }

            OnStored(incarnation);
        });
    }

    private void OnStored(int incarnation)
    {
        if (!IsUp || incarnation != _incarnation || _storing is not { } ready)
            return;
        _storing = null;
        Finish(ready);
        Run();
    }

    private void Finish(Ready ready)
    {
        Disk.Store(ready);
        _history.Check.OnStored(this, ready);
        foreach (var message in ready.Messages)
            _history.Network.Send(Index, message);
        if (ready.RestoresSnapshot)
            Machine.Restart(ready.Snapshot);
        foreach (var entry in ready.Committed)
            Machine.Apply(entry);
        // Read the candidate's last released term first: if one of the Raft events below triggers a release, later
        // events in the batch may still refer to that term.
        var released = Candidate.Released;
        foreach (var raftEvent in ready.Events)
        {
            RaftCheckers.CheckEvent(this, raftEvent, released);
            if (raftEvent is not RoundConfirmed { LeaseDuration.Ticks: 0 })
                _history.Note(Index, Describe(raftEvent));
            Candidate.HandleEvent(Local, raftEvent);
            Machine.HandleEvent(raftEvent);
        }

        Machine.CompactIfDue();
    }

    private void ScheduleWake()
    {
        var local = Raft.WakeAt < Candidate.WakeAt ? Raft.WakeAt : Candidate.WakeAt;
        if (local == TimeSpan.MaxValue)
            return;
        // Add a random delay, because real timers fire late.
        var at = Math.Max(TrueTime(local), _history.Now + 1) + _dice.Between(0, 5 * RaftPlan.Ms);
        if (at >= _wakesAt)
            return;
        _wakesAt = at;
        _history.At(at, () =>
        {
            if (_wakesAt != at)
                return;
            _wakesAt = long.MaxValue;
            Run();
        });
    }

    private static string Describe(RaftEvent raftEvent) => raftEvent is Elected elected
        ? $"Elected {elected.Term} for {Encoding.UTF8.GetString(elected.Holder)}"
        : raftEvent.ToString();
}
