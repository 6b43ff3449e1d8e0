using System.ComponentModel;
using AspireElection.Dashboard.Partitioning;
using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Watching;

/// <summary>An immutable snapshot of the latest known state of one election.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MonitorSnapshot(string Election, string Store)
{
    /// <summary>The last observed leader, or null if there is none.</summary>
    public Leader? Leader { get; init; }

    /// <summary>
    /// The current period without a leader. Null while there is a leader and before the lease is first read.
    /// </summary>
    public Vacancy? Vacancy { get; init; }

    /// <summary>The leaderless period that preceded the current leader, if the election page observed one.</summary>
    public Vacancy? PreviousVacancy { get; init; }

    /// <summary>When the lease expires, as a timestamp of the election page's monotonic clock.</summary>
    public long LeaseEndsAt { get; init; }

    /// <summary>The longest remaining lease time observed in this term, which estimates the lease duration.</summary>
    public TimeSpan LeaseDuration { get; init; }

    /// <summary>When the last renewal was observed, as a timestamp of the election page's monotonic clock.</summary>
    public long RenewedAt { get; init; }

    /// <summary>The longest interval between two renewals in this term, or zero before the first renewal.</summary>
    public TimeSpan RenewalInterval { get; init; }

    /// <summary>The result of probing the leader, or null if no leader has ever responded.</summary>
    public LeaderLiveness? Liveness { get; init; }

    public IReadOnlyList<Member> Members
    {
        get;
        init
        {
            field = value;
            NewestHeartbeat = value.Count == 0 ? default : value.Max(m => m.LastHeartbeat);
        }
    } = [];

    /// <summary>
    /// The most recent heartbeat of any member. It is cached because computing it for each member would take quadratic
    /// time.
    /// </summary>
    public DateTimeOffset NewestHeartbeat { get; private init; }

    public IReadOnlyList<JobState> Jobs { get; init; } = [];

    /// <summary>The partitioned services and jobs, sorted by name.</summary>
    public IReadOnlyList<PartitionedSnapshot> Partitioned { get; init; } = [];

    /// <summary>The leader changes that the leaders recorded, one per term, in ascending order.</summary>
    public IReadOnlyList<Transition> History { get; init; } = [];

    /// <summary>
    /// The newest term whose history entry the store has lost and the election page still remembers, or 0 if nothing
    /// was lost.
    /// </summary>
    public long LostUpToTerm { get; init; }

    /// <summary>Why the history of leader changes is missing or out of date, or null if it is current.</summary>
    public string? HistoryError { get; init; } = "it has not been read yet";

    /// <summary>When the store last responded, or null if it never has.</summary>
    public DateTimeOffset? LastResponseAt { get; init; }

    public StoreOutage? Outage { get; init; }

    /// <summary>
    /// Whether the lease, the members and the jobs have been read at least once, and a read of the history has been
    /// attempted.
    /// </summary>
    public bool IsComplete { get; init; }

    /// <summary>Whether the store has no record of any node ever joining the election.</summary>
    public bool IsUnused =>
        Leader is null && Vacancy is not { PreviousLeader: not null } && Members.Count == 0 && Jobs.Count == 0 &&
        History.Count == 0;

    /// <summary>Whether <see cref="LeaseEndsAt"/> follows the leader's renewals, and not the page's reads.</summary>
    internal bool SeesRenewals => !StoreCapabilities.OfKind(Store).HidesRenewals;

    /// <summary>When the last outage ended, or null if there was none.</summary>
    internal DateTimeOffset? RecoveredAt { get; init; }

    /// <summary>The processes that this page has killed. The store lists them until their records expire.</summary>
    internal IReadOnlyList<CandidateId> Killed { get; init; } = [];

    /// <summary>Whether the members and the jobs have ever been read.</summary>
    internal bool HasLists { get; init; }

    /// <summary>The problems that nodes have reported, including nodes that have ended since.</summary>
    internal IReadOnlyList<ProblemReport> Reports { get; init; } = [];

    /// <summary>The stored job commands.</summary>
    internal JobCommands Commands { get; init; } = JobCommands.None;

    /// <summary>Judges one job or service by its stored facts.</summary>
    internal JobStanding Assess(JobState job, DateTimeOffset now) =>
        WorkHealth.Assess(StoredFacts.Of(job, Leader, now));

    /// <summary>Returns the standings of all work that has a problem according to the stored facts.</summary>
    internal List<JobStanding> FindProblems(DateTimeOffset now)
    {
        var standings = Jobs.Select(job => Assess(job, now)).Concat(Partitioned.Select(service => service.Standing));
        return [.. standings.OfType<JobStanding>().Where(standing => standing.Problems.Count > 0)];
    }

    /// <summary>Whether a job or partitioned service has this name, so that it can receive job commands.</summary>
    public bool HasJob(string? name) => Jobs.Any(j => j.Job == name) || Partitioned.Any(s => s.Name == name);

    public bool IsLedBy(Member member) =>
        Leader?.Matches(member.Id) == true;

    /// <summary>
    /// Returns the first <paramref name="max"/> members, plus the leader if it is further down. Members are sorted by
    /// priority, but any of them can be the leader.
    /// </summary>
    public IEnumerable<Member> FirstMembers(int max) =>
        Members.Where((member, index) => index < max || IsLedBy(member));
}
