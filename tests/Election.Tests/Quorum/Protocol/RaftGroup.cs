using System.Text;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Quorum.Histories;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// A Raft group whose clock and network are controlled by the test. No message is delivered or dropped, and no timer
/// fires, unless the test requests it.
/// </summary>
internal sealed class RaftGroup
{
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(1);

    private readonly string[] _ids;
    private readonly string[]? _eligible;
    private readonly Dictionary<string, RaftDisk> _disks;
    private readonly Dictionary<string, List<RaftEvent>> _events;
    private readonly Dictionary<string, List<LogEntry>> _applied;
    private ulong _seed;

    /// <param name="ids">The peer ids, one letter each.</param>
    /// <param name="eligible">The initial voters, one letter each; null for all peers.</param>
    public RaftGroup(string ids = "abc", string? eligible = null)
    {
        _ids = [.. ids.Select(c => c.ToString())];
        _eligible = eligible?.Select(c => c.ToString()).ToArray();
        _disks = _ids.ToDictionary(i => i, _ => new RaftDisk());
        _events = _ids.ToDictionary(i => i, _ => new List<RaftEvent>());
        _applied = _ids.ToDictionary(i => i, _ => new List<LogEntry>());
        foreach (var id in _ids)
            Peers[id] = CreatePeer(id);
    }

    public TimeSpan Now { get; private set; } = TimeSpan.FromSeconds(100);

    public Dictionary<string, RaftState> Peers { get; } = [];

    /// <summary>The messages that were sent but not yet delivered or dropped.</summary>
    public List<RaftMessage> InFlight { get; private set; } = [];

    public RaftState this[string id] => Peers[id];

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static Bid Bid(string id, int priority = 0, TimeSpan? leaseDuration = null) =>
        new(priority, leaseDuration ?? LeaseDuration, Bytes(id)) { Name = id };

    public RaftDisk Disk(string id) => _disks[id];

    public IEnumerable<T> Events<T>(string id) => _events[id].OfType<T>();

    public string Applied(string id) =>
        string.Concat(
            _applied[id].Where(e => e.Kind == EntryKind.Command).Select(e => Encoding.UTF8.GetString(e.Data)));

    /// <summary>Returns the terms of the persisted log entries, as in the figures of the Raft paper.</summary>
    public string Terms(string id) => string.Join(" ", _disks[id].Entries.Select(e => e.Term));

    /// <summary>Writes a term and a log to a peer's disk and restarts the peer from it.</summary>
    public void Restore(string id, long term, params long[] terms)
    {
        var disk = _disks[id] = new RaftDisk();
        disk.Store(new Ready
        {
            HardState = new HardState(term, null, TimeSpan.Zero),
            TruncateFrom = 1,
            Entries = [.. terms.Select((t, i) => new LogEntry(i + 1, t, EntryKind.Command, Bytes($"{t}")))],
        });
        Restart(id);
    }

    public void Restart(string id)
    {
        _applied[id].Clear();
        Peers[id] = CreatePeer(id);
    }

    public void Advance(TimeSpan time) => Now += time;

    public void Advance(double milliseconds) => Advance(TimeSpan.FromMilliseconds(milliseconds));

    public T Do<T>(string id, Func<RaftState, T> call)
    {
        var result = call(Peers[id]);
        ProcessReady(id);
        return result;
    }

    public void Do(string id, Action<RaftState> call)
    {
        call(Peers[id]);
        ProcessReady(id);
    }

    public void SubmitBid(string id, int priority = 0, TimeSpan? leaseDuration = null) =>
        Do(id, r => r.SubmitBid(Now, Bid(id, priority, leaseDuration)));

    public void Step(RaftMessage message) => Do(message.To, r => r.Step(Now, message));

    /// <summary>Delivers a message and returns the receiver's response.</summary>
    public T GetResponse<T>(RaftMessage message)
        where T : RaftMessage
    {
        Step(message);
        var response = InFlight.OfType<T>().Last(m => m.From == message.To && m.To == message.From);
        InFlight.Remove(response);
        return response;
    }

    /// <summary>
    /// Delivers matching messages in order, including responses, until none is left. Other messages stay in flight.
    /// </summary>
    public void Deliver(Func<RaftMessage, bool>? filter = null)
    {
        for (var i = 0; i < 10_000; i++)
        {
            var next = InFlight.FindIndex(m => filter?.Invoke(m) ?? true);
            if (next < 0)
                return;
            var message = InFlight[next];
            InFlight.RemoveAt(next);
            Step(message);
        }

        throw new InvalidOperationException("The peers never stop sending messages.");
    }

    public void DeliverAmong(string ids) =>
        Deliver(m => ids.Contains(m.From, StringComparison.Ordinal) && ids.Contains(m.To, StringComparison.Ordinal));

    public void Drop(Func<RaftMessage, bool>? filter = null) =>
        InFlight = [.. InFlight.Where(m => filter is not null && !filter(m))];

    /// <summary>Advances the clock to a peer's next timer and ticks the peer.</summary>
    public void TickWhenDue(string id)
    {
        Now = Now > this[id].WakeAt ? Now : this[id].WakeAt;
        Do(id, r => r.Tick(Now));
    }

    /// <summary>Advances the clock, ticks the peers and delivers their messages until a condition holds.</summary>
    public void RunUntil(Func<bool> condition, string? among = null)
    {
        for (var i = 0; i < 2_000 && !condition(); i++)
        {
            Advance(5);
            foreach (var id in _ids.Where(i => among?.Contains(i, StringComparison.Ordinal) ?? true)
                .Where(i => this[i].WakeAt <= Now))
                Do(id, r => r.Tick(Now));
            DeliverAmong(among ?? string.Concat(_ids));
            Drop();
        }

        Assert.True(condition(), "the condition was not met within 10 s of simulated time");
    }

    public void RunWithin(double milliseconds, Func<bool> condition, string? among = null)
    {
        var from = Now;
        RunUntil(condition, among);
        Assert.True(Now - from < TimeSpan.FromMilliseconds(milliseconds), $"{Now - from}");
    }

    /// <summary>Makes a peer a candidate. Its vote requests stay in flight.</summary>
    public void WinPreVote(string id)
    {
        SubmitBid(id);
        TickWhenDue(id);
        Deliver(m => m is PreVoteRequest or PreVoteResponse);
    }

    /// <summary>Elects a peer, with only the peers in <paramref name="among"/> reachable (default: all).</summary>
    public long Elect(string id, string? among = null)
    {
        among ??= string.Concat(_ids);
        if (this[id].Role != RaftRole.Leader)
            SubmitBid(id);
        RunUntil(() => this[id].IsLeader, among);
        return this[id].Term;
    }

    /// <summary>
    /// Sends a heartbeat with a lease to the reachable peers. Returns whether a majority confirmed it.
    /// </summary>
    public bool Heartbeat(string id, string? among = null)
    {
        var round = Do(id, r => r.SendHeartbeat(Now, r.Term, LeaseDuration));
        DeliverAmong(among ?? string.Concat(_ids));
        return round != 0 && Events<RoundConfirmed>(id).Any(e => e.Round == round && e.Term == this[id].Term);
    }

    public void Propose(string id, string data) =>
        Assert.True(Do(id, r => r.Propose(Now, r.Term, Bytes(data))).IsAccepted);

    private RaftState CreatePeer(string id) => new(
        new RaftSettings { Self = id, Peers = _ids, InitialEligible = _eligible },
        _disks[id].Restore(),
        new SeededRandom(++_seed),
        Now);

    private void ProcessReady(string id)
    {
        if (Peers[id].TakeReady() is not { } ready)
            return;
        _disks[id].Store(ready);
        InFlight.AddRange(ready.Messages);
        _applied[id].AddRange(ready.Committed);
        _events[id].AddRange(ready.Events);
    }
}
