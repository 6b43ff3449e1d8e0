using System.ComponentModel;
using AspireElection.History;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Watching;

/// <summary>An immutable snapshot of the latest known state of one election.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ElectionPicture(string Election, string Store)
{
    /// <summary>The last observed leader, or null if there is none.</summary>
    public Leader? Leader { get; init; }

    /// <summary>The current period without a leader. Null while there is a leader and before the first read.</summary>
    public Vacancy? Vacancy { get; init; }

    /// <summary>The vacancy that preceded the current leader, if the page observed one.</summary>
    public Vacancy? VacancyBefore { get; init; }

    /// <summary>When the lease expires, as a timestamp of the page's monotonic clock.</summary>
    public long LeaseEndsAt { get; init; }

    /// <summary>The longest remaining lease time observed in this term, which estimates the lease duration.</summary>
    public TimeSpan LeaseLength { get; init; }

    /// <summary>When the last renewal was observed, as a timestamp of the page's monotonic clock.</summary>
    public long RenewedAt { get; init; }

    /// <summary>The longest interval between two renewals in this term, or zero before the first renewal.</summary>
    public TimeSpan RenewalsApart { get; init; }

    /// <summary>The result of probing the leader, or null if no leader has ever responded.</summary>
    public LeaderLife? Life { get; init; }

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

    /// <summary>The transitions that the leaders recorded, one per term, in ascending order.</summary>
    public IReadOnlyList<Transition> History { get; init; } = [];

    /// <summary>
    /// The newest term that the store has lost and the page still remembers, or 0 if nothing was lost.
    /// </summary>
    public long LostUpTo { get; init; }

    /// <summary>Why the history is missing or out of date, or null if it is current.</summary>
    public string? HistoryTrouble { get; init; } = "it has not been read yet";

    /// <summary>When the store last responded, or null if it never has.</summary>
    public DateTimeOffset? HeardAt { get; init; }

    public StoreTrouble? Trouble { get; init; }

    /// <summary>
    /// Whether the lease, the members and the jobs have been read at least once, and a read of the history has been
    /// attempted.
    /// </summary>
    public bool IsComplete { get; init; }

    /// <summary>Whether the store has no record of any node ever joining the election.</summary>
    public bool IsUntouched => Leader is null && Vacancy is not { Last: not null } && Members.Count == 0 && Jobs.Count == 0 && History.Count == 0;

    public bool IsLedBy(Member member) =>
        Leader?.IsOf(member.Id) == true;

    /// <summary>Returns at most <paramref name="most"/> jobs, sorted by name. Failed jobs are selected first.</summary>
    public IReadOnlyList<JobState> FirstJobs(int most) =>
        Jobs.Count <= most ? Jobs : [.. Jobs.OrderBy(j => j.State != "failed").Take(most).OrderBy(j => j.Job, StringComparer.Ordinal)];

    /// <summary>
    /// Returns the first <paramref name="most"/> members, plus the leader if it is further down. Members are sorted by
    /// priority, but any of them can be the leader.
    /// </summary>
    public IEnumerable<Member> FirstMembers(int most) => Members.Where((member, place) => place < most || IsLedBy(member));
}
