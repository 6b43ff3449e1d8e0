using System.ComponentModel;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// The leaders of an election over time. The timeline is built from the history that the leaders recorded, followed by
/// the election page's own latest observations.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeadershipTimeline
{
    private LeadershipTimeline(IReadOnlyList<TimelineSegment> segments, IReadOnlyList<PlacedTransition> transitions) =>
        (Segments, Transitions) = (segments, transitions);

    /// <summary>
    /// The timeline's contiguous segments, oldest first. The first starts at <see cref="DateTimeOffset.MinValue"/>.
    /// </summary>
    public IReadOnlyList<TimelineSegment> Segments { get; }

    /// <summary>The leader changes, oldest first.</summary>
    public IReadOnlyList<PlacedTransition> Transitions { get; }

    /// <summary>Returns the timeline segment that contains a time.</summary>
    public TimelineSegment At(DateTimeOffset time) => Segments.Last(s => s.From <= time);

    /// <summary>Returns the timeline segments that overlap an interval, clipped to it.</summary>
    public IEnumerable<TimelineSegment> Between(DateTimeOffset from, DateTimeOffset to) => Segments
        .Where(s => s.From == s.To ? s.From >= from && s.From <= to : s.From < to && s.To > from)
        .Select(s => s with { From = s.From < from ? from : s.From, To = s.To > to ? to : s.To });

    /// <summary>Builds an election's leadership timeline up to the current time.</summary>
    public static LeadershipTimeline Build(MonitorSnapshot snapshot, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var knownUntil = snapshot is { Outage: not null, LastResponseAt: { } lastResponseAt } && lastResponseAt < now
            ? lastResponseAt
            : now;
        var transitions = PlacedTransition.Place(snapshot.History, snapshot.Leader, knownUntil);
        var builder = new TimelineBuilder();
        if (transitions.Count == 0)
            builder.MarkUnknown("no leader changes are recorded");
        foreach (var transition in transitions)
            AddTransition(builder, transition);
        if (snapshot.Leader is { } leader)
            AddCurrentLeader(builder, snapshot, leader, knownUntil, clock);
        else if (snapshot.Vacancy is { } vacancy)
            AddVacancy(builder, vacancy, knownUntil);
        else
            builder.MarkUnknown("the election page has not read the lease yet");
        if (knownUntil < now)
            builder.StartSegment(
                new TimelineSegment(SegmentKind.Unknown, knownUntil, now) { Reason = "the store is unavailable" });
        return new LeadershipTimeline(builder.Build(now), transitions);
    }

    private static void AddTransition(TimelineBuilder builder, PlacedTransition placed)
    {
        var transition = placed.Transition;
        if (builder.Current.Kind == SegmentKind.Led && transition.PreviousTerm > builder.Current.Term)
            builder.MarkUnknown($"term {transition.PreviousTerm} was not recorded");
        else if (builder.Current.Term == 0 && transition.Reason == "first")
            builder.MarkUnknown("no earlier leader is recorded");
        if (placed.Gap is { } gap && gap > TimeSpan.Zero)
        {
            var from = placed.At.UtcTicks > gap.Ticks ? placed.At - gap : DateTimeOffset.MinValue;
            builder.StartSegment(new TimelineSegment(SegmentKind.Leaderless, from, placed.At)
            {
                Reason = TransitionText.DescribeEnding(transition),
            });
        }

        builder.StartSegment(Led(placed.At, transition.Node, transition.Term));
    }

    private static void AddCurrentLeader(
        TimelineBuilder builder, MonitorSnapshot snapshot, Leader leader, DateTimeOffset knownUntil, TimeProvider clock)
    {
        // A leader records the leader change after it acquires the lease, so the history entry may be late or missing.
        if (leader.Term > builder.Current.Term)
        {
            if (snapshot.PreviousVacancy is { } vacancy)
                AddVacancy(builder, vacancy, knownUntil);
            builder.StartSegment(
                Led(leader.Since < knownUntil ? leader.Since : knownUntil, leader.NodeId, leader.Term));
        }

        var overdue = -snapshot.LeaseRemaining(clock);
        if (snapshot.Outage is null && snapshot.HasLeaseExpired(clock) && builder.Current.Term == leader.Term)
            builder.StartSegment(new TimelineSegment(
                SegmentKind.Leaderless,
                knownUntil - overdue,
                knownUntil)
            { Reason = $"the lease of {leader.NodeId} expired" });
    }

    private static void AddVacancy(TimelineBuilder builder, Vacancy vacancy, DateTimeOffset knownUntil)
    {
        if (vacancy.PreviousLeader is { } last)
        {
            // The election's history already contains a later leader than the one that the election page last observed.
            if (builder.Current.Term > last.Term)
                return;
            if (last.Term > builder.Current.Term)
                builder.StartSegment(
                    Led(last.Since < vacancy.Since ? last.Since : vacancy.Since, last.NodeId, last.Term));
        }

        var since = vacancy.Since < knownUntil ? vacancy.Since : knownUntil;
        if (vacancy.IsLowerBound && builder.Current.Kind == SegmentKind.Led)
            builder.MarkUnknown("the election page did not observe the end of the term");
        builder.StartSegment(new TimelineSegment(SegmentKind.Leaderless, since, knownUntil)
        {
            Reason = vacancy.Cause ?? "",
        });
    }

    private static TimelineSegment Led(DateTimeOffset from, string node, long term) =>
        new(SegmentKind.Led, from, from) { Node = node, Term = term };
}
