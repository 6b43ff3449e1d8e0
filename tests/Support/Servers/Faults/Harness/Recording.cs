using System.Globalization;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// Records an election as observed from outside and checks its invariants. A node's status response describes some
/// instant between the request and the response, so only what is certain for that interval counts. A process that twice
/// reports leading the same term led throughout, because stepping down is final (which is also checked).
/// </summary>
/// <param name="allowance">
/// Returns how much of an interval is explained by a stall of the machine. Defaults to the measured
/// <see cref="SchedulingDelay"/>.
/// </param>
internal sealed class Recording(Func<TimeSpan, TimeSpan, TimeSpan>? allowance = null)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Process, long Term), LeadershipPeriod> _periods = [];
    private readonly List<LeadershipPeriod> _inOrder = [];
    private readonly Dictionary<string, long> _highestTermSeen = [];
    private readonly List<string> _violations = [];
    private readonly List<string> _overdue = [];
    private readonly List<(TimeSpan From, TimeSpan To, TimeSpan MaxOverlap)> _allowed = [];
    private readonly JobRuns _jobs = new();

    public int Samples { get; private set; }

    public int Writes { get; private set; }

    /// <summary>The highest fencing token that has been read from the register.</summary>
    public long HighestWrittenToken { get; private set; }

    /// <summary>The number of times the term changed.</summary>
    public int LeaderChanges => Math.Max(0, Periods.Count - 1);

    /// <summary>All leaderships, in the order in which they were first observed.</summary>
    public IReadOnlyList<LeadershipPeriod> Periods
    {
        get
        {
            lock (_gate)
                return [.. _inOrder.Where(r => r.Start < TimeSpan.MaxValue)];
        }
    }

    /// <summary>Records the response to a status poll.</summary>
    /// <param name="process">The name of the process. A restarted node is a different process.</param>
    /// <param name="sent">When the status request was sent.</param>
    /// <param name="received">When the status response arrived.</param>
    /// <param name="term">The term that the node reported.</param>
    /// <param name="isLeader">Whether the node reported being the leader.</param>
    public void OnStatus(string process, TimeSpan sent, TimeSpan received, long term, bool isLeader)
    {
        lock (_gate)
        {
            Samples++;
            if (_highestTermSeen.TryGetValue(process, out var before) && term < before)
                AddViolationLocked(sent, $"{process} went back from term {before} to {term}");
            _highestTermSeen[process] = Math.Max(before, term);
            if (!isLeader)
            {
                foreach (var own in _inOrder.Where(r => r.Process == process && r.LastConfirmedAt > TimeSpan.MinValue))
                    own.HasSteppedDown = true;
                return;
            }

            var period = GetOrAddPeriod(process, term);
            if (period.HasSteppedDown)
                AddViolationLocked(
                    sent, $"{process} leads in term {term} again after reporting that it had stepped down");
            if (received < period.Start)
                period.Start = received;
            if (sent < period.FirstConfirmedAt)
                period.FirstConfirmedAt = sent;
            if (sent > period.LastConfirmedAt)
                period.LastConfirmedAt = sent;
        }
    }

    /// <summary>Records a node's event that it became the leader.</summary>
    public void OnBecameLeader(string process, TimeSpan at, long term)
    {
        lock (_gate)
        {
            var period = GetOrAddPeriod(process, term);
            if (at < period.Start)
                period.Start = at;
        }
    }

    /// <summary>Records a node's event that its leadership ended or that the loss was signaled to its work.</summary>
    public void OnLeadershipEnded(string process, TimeSpan at, long term)
    {
        lock (_gate)
        {
            var period = GetOrAddPeriod(process, term);
            if (period.EndedAt is not { } before || at < before)
                period.EndedAt = at;
            _jobs.OnEnded(process, at, term);
        }
    }

    /// <summary>Records that a leader's job started.</summary>
    public void OnJobStarted(string process, TimeSpan at, long term)
    {
        lock (_gate)
            _jobs.OnStarted(process, at, term);
    }

    /// <summary>Records that a leader's job ended.</summary>
    public void OnJobEnded(string process, TimeSpan at, long term)
    {
        lock (_gate)
            _jobs.OnEnded(process, at, term);
    }

    /// <summary>Records that a process was killed, was frozen or exited.</summary>
    public void OnProcessStopped(string process, TimeSpan at)
    {
        lock (_gate)
            _jobs.OnProcessStopped(process, at);
    }

    /// <summary>The jobs that are running, according to the node output read so far.</summary>
    public IReadOnlyList<(string Process, long Term)> RunningJobs
    {
        get
        {
            lock (_gate)
                return [.. _jobs.Open()];
        }
    }

    /// <summary>
    /// Records a fencing token that a leader wrote to the fenced test resource. Must be called in the order of the
    /// writes.
    /// </summary>
    public void OnRegisterWrite(TimeSpan at, long token)
    {
        lock (_gate)
        {
            Writes++;
            if (token < HighestWrittenToken)
                AddViolationLocked(
                    at,
                    $"the register went back from token {HighestWrittenToken} to {token}: " +
                    "a write of an older term was accepted");
            HighestWrittenToken = Math.Max(HighestWrittenToken, token);
        }
    }

    /// <summary>
    /// Permits two leaders for a limited time that starts in the given interval, because the store lost acknowledged
    /// state.
    /// </summary>
    public void AllowOverlap(TimeSpan from, TimeSpan to, TimeSpan maxOverlap)
    {
        lock (_gate)
            _allowed.Add((from, to, maxOverlap));
    }

    /// <summary>Records a safety violation that another part of the test harness found.</summary>
    public void AddViolation(TimeSpan at, string description)
    {
        lock (_gate)
            AddViolationLocked(at, description);
    }

    /// <summary>Records a missed recovery time limit. It fails the test, but is not a safety violation.</summary>
    public void AddOverdue(TimeSpan at, string description)
    {
        lock (_gate)
            _overdue.Add(Format(at, description));
    }

    /// <summary>The recovery time limits that were missed.</summary>
    public IReadOnlyList<string> Overdue
    {
        get
        {
            lock (_gate)
                return [.. _overdue];
        }
    }

    /// <summary>Returns all safety violations and missed recovery time limits.</summary>
    public IReadOnlyList<string> Problems() => [.. Violations(), .. Overdue];

    /// <summary>Returns all safety violations in the recording so far.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
        {
            var violations = new List<string>(_violations);
            var periods = _inOrder.Where(r => r.LastConfirmedAt > TimeSpan.MinValue).ToList();
            for (var i = 0; i < periods.Count; i++)
            {
                for (var j = i + 1; j < periods.Count; j++)
                    Compare(periods[i], periods[j], violations);
            }

            foreach (var (from, to, description) in _jobs.Overlaps())
                CompareJobs(from, to, description, violations);
            return violations;
        }
    }

    private void Compare(LeadershipPeriod one, LeadershipPeriod other, List<string> violations)
    {
        if (one.Term == other.Term)
        {
            violations.Add($"term {one.Term} was led by {one.Process} and by {other.Process}");
            return;
        }

        var (older, newer) = one.Term < other.Term ? (one, other) : (other, one);
        if (older.FirstConfirmedAt > newer.LastConfirmedAt)
            violations.Add(
                $"{older.Process} led with token {older.Term} after {newer.Process} had led with token {newer.Term}");
        var overlap = one.OverlapWith(other);
        if (overlap <= TimeSpan.Zero)
            return;
        var from = one.Start > other.Start ? one.Start : other.Start;
        if (IsAllowed(from, overlap))
            return;
        violations.Add(Format(
            from,
            $"two leaders for {overlap.TotalMilliseconds:0.0} ms: " +
            $"{one.Process} in term {one.Term} and {other.Process} in term {other.Term}"));
    }

    /// <summary>
    /// Reports a job that ran on two processes concurrently, allowing for scheduling delay: a busy machine delays the
    /// thread that cancels the old leader's job, and writes during that delay are fenced.
    /// </summary>
    private void CompareJobs(TimeSpan from, TimeSpan to, string description, List<string> violations)
    {
        var overlap = to - from;
        if (overlap > (allowance ?? SchedulingDelay.Allowance)(from, to) && !IsAllowed(from, overlap))
            violations.Add(Format(from, $"{description} for {overlap.TotalMilliseconds:0.0} ms"));
    }

    private bool IsAllowed(TimeSpan from, TimeSpan overlap) =>
        _allowed.Any(a => a.From <= from && from <= a.To && overlap <= a.MaxOverlap);

    private LeadershipPeriod GetOrAddPeriod(string process, long term)
    {
        if (_periods.TryGetValue((process, term), out var period))
            return period;
        period = new LeadershipPeriod(process, term);
        _periods[(process, term)] = period;
        _inOrder.Add(period);
        return period;
    }

    private void AddViolationLocked(TimeSpan at, string description) => _violations.Add(Format(at, description));

    private static string Format(TimeSpan at, string description) =>
        string.Create(CultureInfo.InvariantCulture, $"{at.TotalSeconds:0.000} s: {description}");
}
