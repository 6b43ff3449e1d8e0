namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// Tracks when the leader job ran on each process, based on the events that the job prints. A job run can write until
/// it reports its end, its leadership loss is signaled, or its process is killed or frozen. If such intervals overlap
/// on two processes, the job ran twice concurrently. Access is protected by the recording's lock.
/// </summary>
internal sealed class JobRuns
{
    private readonly List<Run> _runs = [];
    private readonly List<(string Process, TimeSpan At)> _stops = [];

    public void OnStarted(string process, TimeSpan at, long term)
    {
        var run = new Run(process, term, at);
        // The "job started" line of a killed process may be read after the kill was recorded.
        foreach (var stop in _stops.Where(s => s.Process == process && s.At >= at))
            run.To = Earlier(run.To, stop.At);
        _runs.Add(run);
    }

    /// <summary>Ends the job runs of the given term on the given process.</summary>
    public void OnEnded(string process, TimeSpan at, long term)
    {
        foreach (var run in _runs.Where(r => r.Process == process && r.Term == term && r.From <= at))
            run.To = Earlier(run.To, at);
    }

    /// <summary>
    /// Ends all job runs on a process that has exited or is frozen. A frozen process learns that its term has ended
    /// when it resumes.
    /// </summary>
    public void OnProcessStopped(string process, TimeSpan at)
    {
        _stops.Add((process, at));
        foreach (var run in _runs.Where(r => r.Process == process))
            run.To = Earlier(run.To, at);
    }

    /// <summary>Returns the job runs that have started and not ended.</summary>
    public IEnumerable<(string Process, long Term)> Open() =>
        _runs.Where(r => r.To is null).Select(r => (r.Process, r.Term));

    /// <summary>
    /// Returns the overlaps between job runs on different processes. An older run counts only once it has ended,
    /// because the output line that reports its end may not have been read yet. Runs that never end are found through
    /// <see cref="Open"/>.
    /// </summary>
    public IEnumerable<(TimeSpan From, TimeSpan To, string Description)> Overlaps()
    {
        for (var i = 0; i < _runs.Count; i++)
        {
            for (var j = i + 1; j < _runs.Count; j++)
            {
                var (older, newer) = _runs[i].Term < _runs[j].Term ? (_runs[i], _runs[j]) : (_runs[j], _runs[i]);
                if (older.Process == newer.Process || older.To is not { } oldEnds)
                    continue;
                var from = older.From > newer.From ? older.From : newer.From;
                var to = newer.To is { } ends && ends < oldEnds ? ends : oldEnds;
                if (to > from)
                    yield return (
                        from,
                        to,
                        $"the job ran on {older.Process} in term {older.Term} and on " +
                        $"{newer.Process} in term {newer.Term}");
            }
        }
    }

    private static TimeSpan Earlier(TimeSpan? before, TimeSpan at) => before is { } end && end < at ? end : at;

    private sealed class Run(string process, long term, TimeSpan from)
    {
        public string Process => process;

        public long Term => term;

        public TimeSpan From => from;

        /// <summary>When the job run ended, or null while it is in progress.</summary>
        public TimeSpan? To { get; set; }
    }
}
