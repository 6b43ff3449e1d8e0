using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Logs the problems of this node's work, and stores them for the election page.</summary>
internal sealed class WorkWatcher(Candidate node, WorkloadController controller, JobMonitor monitor)
{
    private const int ChecksPerRead = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReminderInterval = TimeSpan.FromMinutes(15);

    /// <summary>A new leader has recorded its work long before this.</summary>
    private static readonly TimeSpan MissingWarningTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(string Job, ProblemReason? Reason), long> _loggedAt = [];

    /// <summary>For each job with a problem, the keys of this node's leases that last had it.</summary>
    private readonly Dictionary<string, HashSet<string?>> _unhealthy = [];
    private readonly ProblemReporter _reporter = new(node.Context, controller.Operator.Store);
    private readonly LostStates _lostStates = new(node.Context, controller);

    /// <summary>Whether the last check found a problem or had no current states, so that a follower polls.</summary>
    private bool _needsReads;

    /// <summary>The term of the read before the latest. If it is the current term, that has been read twice.</summary>
    private long? _confirmedTerm;

    private ElectionContext Context => node.Context;

    public async Task RunAsync()
    {
        var stopping = node.Core.Stopping;
        for (var check = 1L; ; check++)
        {
            await Context.Clock.PauseAsync(Interval, stopping);
            if (stopping.IsCancellationRequested)
                return;
            try
            {
                using var call = Context.Threads.Isolate(stopping);
                await CheckAsync(isReadDue: check % ChecksPerRead == 0, call.Token);
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested && IsLogDue(job: "", reason: null))
                    JobLog.CheckFailed(Context.Logger, Context.Election, exception);
            }
        }
    }

    private async Task CheckAsync(bool isReadDue, CancellationToken stopping)
    {
        // The candidate reports an outage, which explains everything else.
        if (Context.Health.Error is not null)
            return;

        var term = controller.LeaderTerm;
        var last = monitor.Last;
        if (ShouldRead(last, term, isReadDue))
        {
            await monitor.RefreshAsync();
            var hasNewReading = !ReferenceEquals(last, monitor.Last);
            if (hasNewReading)
                _confirmedTerm = last?.Term;
        }

        var reading = monitor.Last;
        var standings = monitor.GetStandings();
        if (reading is not null && IsStale(reading))
        {
            _needsReads = true;
            return;
        }

        standings.ForEach(Log);
        var leaderLacksWork = WarnAboutMissingWork(reading);
        _needsReads = leaderLacksWork || standings.Exists(job => job.Problems.Count > 0);
        using var untraced = Untraced.Start("monitor");
        await _lostStates.CheckAsync(reading, stopping);
        await _reporter.ReportAsync(standings, stopping);
    }

    private bool ShouldRead(WorkReading? last, long? term, bool isReadDue)
    {
        var hasLeaderChanged = last?.Term != term;
        if (hasLeaderChanged)
            return true;

        // A follower without a problem reads twice per term: the first read may precede the leader's catalog.
        var isHealthyFollower = !_needsReads && !node.IsLeader;
        var hasReadTermTwice = term is not null && term == _confirmedTerm;
        var canStopPolling = isHealthyFollower && hasReadTermTwice;
        return isReadDue && !canStopPolling;
    }

    /// <summary>Whether a later read has failed, or the leader has changed since.</summary>
    private bool IsStale(WorkReading reading) => reading.IsOutdated || reading.Term != controller.LeaderTerm;

    private void Log(JobStanding standing)
    {
        // A service logs a missing declaration itself, when it returns.
        var problems = standing.Problems.Where(problem => problem.Reason != ProblemReason.Undeclared).ToList();
        foreach (var problem in problems.Where(problem => IsLogDue(standing.Job, problem.Reason)))
            JobLog.Unhealthy(Context.Logger, Context.Election, problem.Text);

        if (problems.Count > 0)
        {
            _unhealthy[standing.Job] = [.. standing.OwnKeysWithProblem];
            return;
        }

        if (!_unhealthy.Remove(standing.Job, out var keys))
            return;

        if (keys.IsSubsetOf(standing.OwnKeys))
            JobLog.Recovered(Context.Logger, Context.Election, standing.Job);
        else
            JobLog.ProblemMoved(Context.Logger, Context.Election, standing.Job);

        Array.ForEach(Enum.GetValues<ProblemReason>(), reason => _loggedAt.Remove((standing.Job, reason)));
    }

    /// <summary>Returns whether the leader lacks any work.</summary>
    private bool WarnAboutMissingWork(WorkReading? reading)
    {
        var times = (controller.Workload.Leader?.Slots ?? [])
            .Select(slot => (slot.Definition.Name, Time: monitor.Missing.GetTime(slot.Definition, reading))).ToList();
        var causes = times
            .Where(job => job.Time >= MissingWarningTime && job.Time < WorkDefinition.RolloutTime)
            .Where(job => IsLogDue(job.Name, reason: null))
            .GroupBy(job => monitor.Missing.Explain(job.Name, reading!), job => $"'{job.Name}'");
        foreach (var names in causes)
            JobLog.LeaderLacksWork(Context.Logger, Context.Election, string.Join(", ", names), names.Key);

        return times.Exists(job => job.Time is not null);
    }

    private bool IsLogDue(string job, ProblemReason? reason)
    {
        if (_loggedAt.TryGetValue((job, reason), out var at) && Context.Clock.GetElapsedTime(at) < ReminderInterval)
            return false;
        _loggedAt[(job, reason)] = Context.Clock.GetTimestamp();
        return true;
    }
}
