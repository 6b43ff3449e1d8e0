using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>The store of one process. It records reports, plans and what the process has learned.</summary>
internal sealed class RecordingStore(Cluster cluster, Host host, IElectionStore store)
    : IElectionStore, IStoreCapabilities
{
    private const string PlanKey = "plan";

    private readonly Dictionary<string, string?> _reports = [];
    private readonly HashSet<string> _planElections = [];

    // Partitions depend on what this class declares for all stores of its kind, which includes the simulated one.
    static RecordingStore() => RuntimeHelpers.RunClassConstructor(typeof(PostgresStore).TypeHandle);

    public string Kind => store.Kind;

    /// <summary>Checkpoints are read through <see cref="ReadAsync"/>, where the checkers see them.</summary>
    public StoreCapabilities Capabilities => StoreCapabilities.Of(store) with { ReadValueAsync = null };

    /// <summary>When the process first received a plan of each planning election.</summary>
    public Dictionary<string, long> FirstPlanAt { get; } = [];

    /// <summary>When the process began each observation that is still active.</summary>
    public Dictionary<string, long> ObservedSince { get; } = [];

    /// <summary>Each observation of a term: when it arrived, and the term's end by the process's clock.</summary>
    public List<(string Election, long Token, long SeenAt, long EndsAt)> Sightings { get; } = [];

    /// <summary>When the trust window of each of the process's terms began.</summary>
    public Dictionary<Term, long> TrustedSince { get; } = [];

    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        // Planners that start together in one process wait on a semaphore, which resumes outside the simulation.
        if (PartitionElections.IsPlan(candidacy.Election) && _planElections.Add(candidacy.Election))
        {
            var delay = candidacy.LeaseDuration * (_planElections.Count - 1) / 4;
            await Task.Delay(delay, host.Clock, cancellationToken);
        }

        var grant = await store.AcquireAsync(candidacy, cancellationToken);
        if (PartitionElections.IsPlan(candidacy.Election))
            cluster.History.Log.Note($"node {host.Node} becomes the planner");
        TrustedSince[grant.Term] = cluster.Now - host.Clock.InTrueTime(host.Clock.GetTimestamp() - grant.AnchoredAt);
        return grant;
    }

    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        store.RenewAsync(term, leaseDuration, cancellationToken);

    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) =>
        store.ReleaseAsync(term, cancellationToken);

    public async IAsyncEnumerable<Sighting> ObserveAsync(
        string election, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ObservedSince.TryAdd(election, cluster.Now);
        try
        {
            await foreach (var sighting in store.ObserveAsync(election, cancellationToken))
            {
                if (sighting.Leader is { } leader)
                    Sightings.Add((election, leader.Term, cluster.Now, sighting.EndsAt));
                yield return sighting;
            }
        }
        finally
        {
            // An observation that has failed is resumed by the same candidate.
            if (cancellationToken.IsCancellationRequested)
                ObservedSince.Remove(election);
        }
    }

    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        if (PartitionElections.IsPlan(self.Election) && _reports.GetValueOrDefault(self.Election) != self.Address)
            cluster.History.Log.Note($"node {host.Node} reports {_reports[self.Election] = self.Address}");
        return store.HeartbeatAsync(self, cancellationToken);
    }

    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        store.ListAsync(election, cancellationToken);

    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        store.LeaveAsync(election, id, cancellationToken);

    public ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        store.RemoveStaleAsync(election, nodeTimeout, cancellationToken);

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        var restore = cluster.Work?.Backups.OnReading(election);
        var entries = await store.ReadAsync(election, prefix, cancellationToken);
        // A plan without its origin is only half written.
        if (entries.ContainsKey(PlanKey) && entries.ContainsKey("origin"))
            FirstPlanAt.TryAdd(election, cluster.Now);
        return restore?.Invoke(entries) ?? entries;
    }

    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        if (key == PlanKey)
            cluster.OnPlanWritten(host.Node, value);
        var onAcknowledged = cluster.Work?.Requests.OnWriting(term, key, value);
        await store.WriteAsync(term, key, value, cancellationToken);
        onAcknowledged?.Invoke();
        cluster.Work?.Backups.OnWritten(term.Election, key, value);
    }

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        store.AppendAsync(term, log, entry, keep, cancellationToken);

    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        store.ReadLogAsync(election, log, cancellationToken);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
