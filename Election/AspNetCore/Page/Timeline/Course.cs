using System.ComponentModel;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// The leaders of an election over time. It is built from the history that the leaders recorded, followed by the page's
/// own latest observations.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Course
{
    private Course(IReadOnlyList<Stretch> stretches, IReadOnlyList<PlacedTransition> transitions) =>
        (Stretches, Transitions) = (stretches, transitions);

    /// <summary>
    /// The contiguous segments, oldest first. The first starts at <see cref="DateTimeOffset.MinValue"/>.
    /// </summary>
    public IReadOnlyList<Stretch> Stretches { get; }

    /// <summary>The leader changes, oldest first.</summary>
    public IReadOnlyList<PlacedTransition> Transitions { get; }

    /// <summary>Returns the segment that contains a time.</summary>
    public Stretch At(DateTimeOffset moment) => Stretches.Last(s => s.From <= moment);

    /// <summary>Returns the segments that overlap an interval, clipped to it.</summary>
    public IEnumerable<Stretch> Between(DateTimeOffset from, DateTimeOffset to) => Stretches
        .Where(s => s.From == s.To ? s.From >= from && s.From <= to : s.From < to && s.To > from)
        .Select(s => s with { From = s.From < from ? from : s.From, To = s.To > to ? to : s.To });

    /// <summary>Builds the timeline up to the current time.</summary>
    public static Course Of(ElectionPicture snapshot, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var known = snapshot is { Trouble: not null, HeardAt: { } heard } && heard < now ? heard : now;
        var transitions = PlacedTransition.Place(snapshot.History, snapshot.Leader, known);
        var draft = new CourseDraft();
        if (transitions.Count == 0)
            draft.Doubt("no leader changes are recorded");
        foreach (var transition in transitions)
            Take(draft, transition);
        if (snapshot.Leader is { } leader)
            TakeLeader(draft, snapshot, leader, known, clock);
        else if (snapshot.Vacancy is { } vacancy)
            TakeVacancy(draft, vacancy, known);
        else
            draft.Doubt("the election page has not read the lease yet");
        if (known < now)
            draft.Turn(new Stretch(StretchKind.Unknown, known, now) { Why = "the store is unavailable" });
        return new Course(draft.Close(now), transitions);
    }

    private static void Take(CourseDraft draft, PlacedTransition placed)
    {
        var transition = placed.Transition;
        if (draft.Open.Kind == StretchKind.Led && transition.PreviousTerm > draft.Open.Term)
            draft.Doubt($"term {transition.PreviousTerm} was not recorded");
        else if (draft.Open.Term == 0 && transition.Reason == "first")
            draft.Doubt("no earlier leader is recorded");
        if (placed.Gap is { } gap && gap > TimeSpan.Zero)
        {
            var from = placed.At.UtcTicks > gap.Ticks ? placed.At - gap : DateTimeOffset.MinValue;
            draft.Turn(new Stretch(StretchKind.Leaderless, from, placed.At) { Why = TransitionWords.Ending(transition) });
        }

        draft.Turn(Led(placed.At, transition.Node, transition.Term));
    }

    private static void TakeLeader(CourseDraft draft, ElectionPicture snapshot, Leader leader, DateTimeOffset known, TimeProvider clock)
    {
        // A leader records its transition after it acquires the lease, so the entry may be late or missing.
        if (leader.Term > draft.Open.Term)
        {
            if (snapshot.VacancyBefore is { } vacancy)
                TakeVacancy(draft, vacancy, known);
            draft.Turn(Led(leader.Since < known ? leader.Since : known, leader.NodeId, leader.Term));
        }

        var overdue = -snapshot.LeaseLeft(clock);
        if (snapshot.Trouble is null && overdue > Verdict.Grace && draft.Open.Term == leader.Term)
            draft.Turn(new Stretch(StretchKind.Leaderless, known - overdue, known) { Why = $"the lease of {leader.NodeId} expired" });
    }

    private static void TakeVacancy(CourseDraft draft, Vacancy vacancy, DateTimeOffset known)
    {
        if (vacancy.Last is { } last)
        {
            // The history already contains a later leader than the one that the page last observed.
            if (draft.Open.Term > last.Term)
                return;
            if (last.Term > draft.Open.Term)
                draft.Turn(Led(last.Since < vacancy.Since ? last.Since : vacancy.Since, last.NodeId, last.Term));
        }

        var since = vacancy.Since < known ? vacancy.Since : known;
        if (vacancy.AtLeast && draft.Open.Kind == StretchKind.Led)
            draft.Doubt("the election page did not observe the end of the term");
        draft.Turn(new Stretch(StretchKind.Leaderless, since, known)
        {
            Why = vacancy.Last is not { } before ? "" : vacancy.Released ? $"{before.NodeId} released the lease" : $"{before.NodeId} lost the lease",
        });
    }

    private static Stretch Led(DateTimeOffset from, string node, long term) => new(StretchKind.Led, from, from) { Node = node, Term = term };
}
