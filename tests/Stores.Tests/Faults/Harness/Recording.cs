using System.Globalization;

namespace AspireElection.Faults.Harness;

/// <summary>
/// Records an election as observed from outside and checks its invariants. A response describes some instant between
/// the request and the response, so only what is certain for that interval counts. A process that twice reports leading
/// the same term led throughout, because stepping down is final (which is also checked).
/// </summary>
/// <param name="excused">
/// Returns how much of an interval is explained by a stall of the machine. Defaults to the measured
/// <see cref="Lateness"/>.
/// </param>
internal sealed class Recording(Func<TimeSpan, TimeSpan, TimeSpan>? excused = null)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Process, long Term), Reign> _reigns = [];
    private readonly List<Reign> _inOrder = [];
    private readonly Dictionary<string, long> _seenBy = [];
    private readonly List<string> _violations = [];
    private readonly List<string> _overdue = [];
    private readonly List<(TimeSpan From, TimeSpan To, TimeSpan AtMost)> _allowed = [];
    private readonly JobRuns _jobs = new();
    private long _written;

    public int Samples { get; private set; }

    public int Writes { get; private set; }

    /// <summary>The number of times the term changed.</summary>
    public int Changes => Math.Max(0, Reigns.Count - 1);

    /// <summary>All leaderships, in the order in which they were first observed.</summary>
    public IReadOnlyList<Reign> Reigns
    {
        get
        {
            lock (_gate)
                return [.. _inOrder.Where(r => r.Start < TimeSpan.MaxValue)];
        }
    }

    /// <summary>Records the response to a status poll.</summary>
    /// <param name="process">The name of the process. A restarted node is a different process.</param>
    /// <param name="sent">When the request was sent.</param>
    /// <param name="answered">When the response arrived.</param>
    /// <param name="term">The reported term.</param>
    /// <param name="leads">Whether the node reported being the leader.</param>
    public void Answered(string process, TimeSpan sent, TimeSpan answered, long term, bool leads)
    {
        lock (_gate)
        {
            Samples++;
            if (_seenBy.TryGetValue(process, out var before) && term < before)
                Violated(sent, $"{process} went back from term {before} to {term}");
            _seenBy[process] = Math.Max(before, term);
            if (!leads)
            {
                foreach (var own in _inOrder.Where(r => r.Process == process && r.LastSure > TimeSpan.MinValue))
                    own.Denied = true;
                return;
            }

            var reign = Of(process, term);
            if (reign.Denied)
                Violated(sent, $"{process} leads in term {term} again after reporting that it had stepped down");
            if (answered < reign.Start)
                reign.Start = answered;
            if (sent < reign.FirstAsked)
                reign.FirstAsked = sent;
            if (sent > reign.LastSure)
                reign.LastSure = sent;
        }
    }

    /// <summary>Records a node's event that it became the leader.</summary>
    public void Became(string process, TimeSpan at, long term)
    {
        lock (_gate)
        {
            var reign = Of(process, term);
            if (at < reign.Start)
                reign.Start = at;
        }
    }

    /// <summary>Records a node's event that its leadership ended or that the loss was signaled to its work.</summary>
    public void Ended(string process, TimeSpan at, long term)
    {
        lock (_gate)
        {
            var reign = Of(process, term);
            if (reign.Ended is not { } before || at < before)
                reign.Ended = at;
            _jobs.Ended(process, at, term);
        }
    }

    /// <summary>Records that a leader's job started.</summary>
    public void JobBegan(string process, TimeSpan at, long term)
    {
        lock (_gate)
            _jobs.Began(process, at, term);
    }

    /// <summary>Records that a leader's job ended.</summary>
    public void JobEnded(string process, TimeSpan at, long term)
    {
        lock (_gate)
            _jobs.Ended(process, at, term);
    }

    /// <summary>Records that a process was killed, was frozen or exited.</summary>
    public void Stopped(string process, TimeSpan at)
    {
        lock (_gate)
            _jobs.Stopped(process, at);
    }

    /// <summary>The jobs that are running, according to the event lines read so far.</summary>
    public IReadOnlyList<(string Process, long Term)> RunningJobs
    {
        get
        {
            lock (_gate)
                return [.. _jobs.Open()];
        }
    }

    /// <summary>Records a token read from the register. Must be called in the order of the writes.</summary>
    public void Wrote(TimeSpan at, long token)
    {
        lock (_gate)
        {
            Writes++;
            if (token < _written)
                Violated(at, $"the register went back from token {_written} to {token}: a write of an older term was accepted");
            _written = Math.Max(_written, token);
        }
    }

    /// <summary>
    /// Permits an overlap of limited length that starts in the given interval, because the store lost acknowledged
    /// state.
    /// </summary>
    public void AllowOverlap(TimeSpan from, TimeSpan to, TimeSpan atMost)
    {
        lock (_gate)
            _allowed.Add((from, to, atMost));
    }

    /// <summary>Records a violation that another part of the harness found.</summary>
    public void Found(TimeSpan at, string what)
    {
        lock (_gate)
            Violated(at, what);
    }

    /// <summary>Records a missed time bound. It fails the test, but is not a safety violation.</summary>
    public void Late(TimeSpan at, string what)
    {
        lock (_gate)
            _overdue.Add(Text(at, what));
    }

    /// <summary>The time bounds that were missed.</summary>
    public IReadOnlyList<string> Overdue
    {
        get
        {
            lock (_gate)
                return [.. _overdue];
        }
    }

    /// <summary>Returns all safety violations and missed time bounds.</summary>
    public IReadOnlyList<string> Complaints() => [.. Violations(), .. Overdue];

    /// <summary>Returns all safety violations in the recording so far.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
        {
            var violations = new List<string>(_violations);
            var reigns = _inOrder.Where(r => r.LastSure > TimeSpan.MinValue).ToList();
            for (var i = 0; i < reigns.Count; i++)
            {
                for (var j = i + 1; j < reigns.Count; j++)
                    Compare(reigns[i], reigns[j], violations);
            }

            foreach (var (from, to, what) in _jobs.Doubled())
                CompareJobs(from, to, what, violations);
            return violations;
        }
    }

    private void Compare(Reign one, Reign other, List<string> violations)
    {
        if (one.Term == other.Term)
        {
            violations.Add($"term {one.Term} was led by {one.Process} and by {other.Process}");
            return;
        }

        var (older, newer) = one.Term < other.Term ? (one, other) : (other, one);
        if (older.FirstAsked > newer.LastSure)
            violations.Add($"{older.Process} led with token {older.Term} after {newer.Process} had led with token {newer.Term}");
        var overlap = one.OverlapWith(other);
        if (overlap <= TimeSpan.Zero)
            return;
        var from = one.Start > other.Start ? one.Start : other.Start;
        if (IsAllowed(from, overlap))
            return;
        violations.Add(Text(from, $"two leaders for {overlap.TotalMilliseconds:0.0} ms: {one.Process} in term {one.Term} and {other.Process} in term {other.Term}"));
    }

    /// <summary>
    /// Checks a job overlap, allowing for scheduling delay: a busy machine delays the thread that cancels the work, and
    /// writes during that delay are fenced.
    /// </summary>
    private void CompareJobs(TimeSpan from, TimeSpan to, string what, List<string> violations)
    {
        var overlap = to - from;
        if (overlap > (excused ?? Lateness.Excused)(from, to) && !IsAllowed(from, overlap))
            violations.Add(Text(from, $"{what} for {overlap.TotalMilliseconds:0.0} ms"));
    }

    private bool IsAllowed(TimeSpan from, TimeSpan overlap) => _allowed.Any(a => a.From <= from && from <= a.To && overlap <= a.AtMost);

    private Reign Of(string process, long term)
    {
        if (_reigns.TryGetValue((process, term), out var reign))
            return reign;
        reign = new Reign(process, term);
        _reigns[(process, term)] = reign;
        _inOrder.Add(reign);
        return reign;
    }

    private void Violated(TimeSpan at, string what) => _violations.Add(Text(at, what));

    private static string Text(TimeSpan at, string what) => string.Create(CultureInfo.InvariantCulture, $"{at.TotalSeconds:0.000} s: {what}");
}
