namespace AspireElection.Tests.Partitions.Histories;

/// <summary>
/// Tracks the running services, and checks safety whenever one starts. That is sufficient, because a term that is no
/// longer trusted is never trusted again.
/// </summary>
internal sealed class Ownership(Cluster cluster)
{
    private readonly List<ServiceRun> _runs = [];
    private readonly HashSet<Leadership> _superseded = [];

    /// <summary>The services that have started and not yet drained, in the processes that still exist.</summary>
    public List<ServiceRun> Runs => _runs.FindAll(run => run.Process.Host.IsAlive);

    /// <summary>How often a service has started. Each start after a partition's first one is a move.</summary>
    public int Starts { get; private set; }

    public int CountOf(ClusterProcess process) => _runs.Count(run => run.Process == process);

    public void OnStarted(ServiceRun run)
    {
        cluster.History.Log.Note($"starts: {run}");
        foreach (var old in Runs.Where(old => (old.Service, old.Key) == (run.Service, run.Key)))
            CheckOverlap(old, run);
        _runs.Add(run);
        (Starts, cluster.ActiveAt) = (Starts + 1, cluster.Now);
        var count = _runs.Count(other => (other.Process, other.Service) == (run.Process, run.Service));
        if (count > cluster.Setup.MaxPerNode)
            cluster.History.Fail(Checkers.MaxPerNodeHolds, $"{run.Process} runs {count} partitions");
    }

    public void OnEnded(ServiceRun run)
    {
        cluster.History.Log.Note($"has drained: {run}");
        _runs.Remove(run);
        cluster.ActiveAt = cluster.Now;
    }

    private void CheckOverlap(ServiceRun old, ServiceRun next)
    {
        if (old.Leadership.IsTrusted)
        {
            // Once another term has begun, later candidates cannot know of the one that the store lost.
            if (_superseded.Contains(old.Leadership) || MayOverlap(old, next) || MayOverlap(next, old))
                _superseded.Add(old.Leadership);
            else
                cluster.History.Fail(Checkers.AtMostOneOwner, $"two owners: {old} and {next}");
        }
        else if (old.Process == next.Process || IsHandover(old))
        {
            cluster.History.Fail(Checkers.WorkEndsBeforeHandover, $"{next} started before {old} had drained");
        }
    }

    /// <summary>A frozen process may exceed the drain limit, which ends its term in the same way.</summary>
    private static bool IsHandover(ServiceRun old) =>
        old.Leadership.EndedBecause is LossReason.Resigned or LossReason.Stopped &&
        old.Process.Host is { IsRunning: true } host && host.RunningSince <= old.StartedAt;

    /// <summary>Whether an ordinary election would also permit the second term during the first.</summary>
    private bool MayOverlap(ServiceRun first, ServiceRun second)
    {
        var since = first.Process.Store.TrustedSince[first.Leadership.Term];
        return first.Process.Host.LostLocksAt >= since ||
            cluster.History.DataLosses.Exists(loss => loss.At >= since && !CouldKnow(second, first, loss.At));
    }

    /// <summary>
    /// A process that was already a candidate for the partition knows only the terms that it has observed. Any other
    /// process must wait if it had read the plan that the store then lost.
    /// </summary>
    private bool CouldKnow(ServiceRun run, ServiceRun lost, long lostAt)
    {
        var (process, election) = (run.Process, run.Leadership.Term.Election);
        var store = process.Store;
        if (store.ObservedSince.GetValueOrDefault(election, long.MaxValue) <= lostAt)
        {
            // A term or a renewal that is observed only after the loss may arrive while the request for the lease is in
            // flight, as when a frozen process resumes.
            var token = lost.Leadership.Token;
            var seen = store.Sightings.FindAll(sighting => (sighting.Election, sighting.Token) == (election, token));
            var knownAtRequest = cluster.History.KnownLiveTerms.GetValueOrDefault(run.Leadership.Token) ?? [];
            return seen.Exists(
                sighting => sighting.EndsAt > run.Leadership.StartedAt &&
                    (sighting.SeenAt <= lostAt || knownAtRequest.Contains(token)));
        }

        var planElection = process.Services[run.Service].Service.PlanElection;
        return store.FirstPlanAt.GetValueOrDefault(planElection, long.MaxValue) <= lostAt;
    }
}
