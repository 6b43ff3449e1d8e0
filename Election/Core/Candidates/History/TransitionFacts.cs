namespace AspireElection.History;

/// <summary>The inputs from which a new leader builds its <see cref="Transition"/>.</summary>
/// <param name="Term">The new term.</param>
/// <param name="Since">When the term started, by the new leader's wall clock.</param>
/// <param name="LeaseDuration">
/// The lease duration, which bounds any step of a handover between two running nodes.
/// </param>
/// <param name="Succession">What the new leader observed about the previous term.</param>
/// <param name="HandoverNote">The latest handover note, or null if there is none.</param>
/// <param name="LastRecorded">The last recorded transition, read only if this node has observed no leader.</param>
/// <param name="FirstJob">The time from the start of the term to its first job, or null if no job has started.</param>
internal sealed record TransitionFacts(
    Term Term,
    DateTimeOffset Since,
    TimeSpan LeaseDuration,
    Succession Succession,
    HandoverNote? HandoverNote,
    Transition? LastRecorded,
    TimeSpan? FirstJob)
{
    public Transition ToTransition()
    {
        var (previous, node) = Previous();
        // A handover note from an older term says nothing about a later leader that was killed.
        var note = HandoverNote is { } latest && latest.Term == previous && previous > 0 ? latest : null;
        var transition = new Transition
        {
            Term = Term.Token,
            Node = Term.Candidate.NodeId,
            At = Since,
            PreviousTerm = previous,
            PreviousNode = node,
            FollowsOutage = Succession.FollowsOutage,
            FollowsSessionEnd = Succession.FollowsSessionEnd,
        };
        var grant = Succession.Leaderless ?? Succession.GrantDuration;
        if (previous == 0)
            return transition with
            {
                Reason = "first",
                Steps = [Step("grant", Succession.GrantDuration), .. AfterGrant()],
            };
        // The ledger may know of a later term than the one that this node observed.
        var failoverReason = Succession.Previous?.Term == previous ? Succession.FailoverReason : null;
        if (note is { Reason: "resigned" or "preempted" or "stopped" } && WasCompleted(note, failoverReason))
        {
            var release = ReleaseAfter(note, grant);
            // If the drain's duration is unknown, the release includes the drain, during which a node still led.
            var leaderlessRelease = note.DrainMs is null ? TimeSpan.Zero : release.GetValueOrDefault();
            var hasSeenRelease = Succession.Previous is not null && !note.Exits;
            return transition with
            {
                Reason = note.Reason,
                LeaderlessMs = hasSeenRelease ? Rounded(grant + leaderlessRelease) : LeaderlessSince(note),
                Steps = [.. Drain(note), .. Release(release), Step("grant", grant), .. AfterGrant()],
            };
        }

        var reason = failoverReason ?? note?.Reason ?? InferEndReason();
        // A node that never observed a leader found the lease free and cannot know how long it had been free.
        if (Succession.Previous is null)
            return transition with
            {
                Reason = reason,
                LeaderlessMs = note is null ? null : LeaderlessSince(note),
                Steps = [Step("grant", grant), .. AfterGrant()],
            };
        var reportedGap = GetReportedGap(note);
        return transition with
        {
            Reason = reason,
            LeaderlessMs = Rounded(reportedGap ?? grant),
            IsAtLeast = reportedGap is null && Succession.IsLowerBound,
            Steps = [.. Silence(), Step("grant", grant), .. AfterGrant()],
        };
    }

    /// <summary>Whether the handover that a note announces took place, because a leader can fail during it.</summary>
    private bool WasCompleted(HandoverNote note, string? failoverReason) => failoverReason switch
    {
        null => true,
        _ when note.Exits => true,
        "died" when note.DrainMs is not null => true,
        _ => Succession.MayBeHandover,
    };

    /// <summary>Infers why a term ended that this node did not see fail, and that left no note.</summary>
    private string InferEndReason()
    {
        if (Succession.Released || Succession.WasHandedOver)
            return "released";
        if (Succession.CutOff || Succession.Leaderless is not null)
            return "expired";
        return "unknown";
    }

    /// <summary>
    /// Computes the time without a leader from the handover note of an unresponsive leader, which knows exactly when it
    /// stepped down. This compares two wall clocks, so it returns null if the result is implausible.
    /// </summary>
    private TimeSpan? GetReportedGap(HandoverNote? note)
    {
        // The note from the start of a drain does not say when the work stopped.
        var hasEnd = note is { DrainMs: not null } or { Reason: "expired" or "lost" };
        if (!hasEnd || !Succession.IsLowerBound)
            return null;

        var gap = Since - note!.At - TimeSpan.FromMilliseconds(note.DrainMs ?? 0);
        return gap > TimeSpan.Zero && gap <= Succession.Leaderless + Succession.Uncertainty ? gap : null;
    }

    private (long Term, string? Node) Previous()
    {
        (long Term, string? Node)[] known =
            [
                (HandoverNote?.Term ?? 0, HandoverNote?.Node),
                (Succession.Previous?.Term ?? 0, Succession.Previous?.NodeId),
                (LastRecorded?.Term ?? 0, LastRecorded?.Node),
            ];
        return known.Where(k => k.Term > 0 && k.Term < Term.Token).DefaultIfEmpty().MaxBy(k => k.Term);
    }

    /// <summary>
    /// Computes the time from the end of the drain (or its start, if the end is unknown) until the lease was observed
    /// to be free. This compares two wall clocks, so it returns null if the result is implausible.
    /// </summary>
    private TimeSpan? ReleaseAfter(HandoverNote note, TimeSpan grant) =>
        Since - grant - note.At - TimeSpan.FromMilliseconds(note.DrainMs ?? 0) is var release &&
            release >= TimeSpan.Zero && release <= LeaseDuration
            ? release
            : null;

    private double? LeaderlessSince(HandoverNote note) =>
        Since - note.At - TimeSpan.FromMilliseconds(note.DrainMs ?? 0) is var gap && gap >= TimeSpan.Zero
            ? Rounded(gap)
            : null;

    private static IEnumerable<TransitionStep> Drain(HandoverNote note) =>
        note.DrainMs is { } drain ? [new("drain", Math.Round(drain, 3))] : [];

    private static IEnumerable<TransitionStep> Release(TimeSpan? release) =>
        release is { } duration ? [Step("release", duration)] : [];

    private IEnumerable<TransitionStep> Silence() =>
        Succession.Uncertainty is { } silence ? [Step("silence", silence)] : [];

    private IEnumerable<TransitionStep> AfterGrant() => FirstJob is { } first ? [Step("first job", first)] : [];

    private static TransitionStep Step(string name, TimeSpan duration) => new(name, Rounded(duration));

    private static double Rounded(TimeSpan duration) => Math.Round(duration.TotalMilliseconds, 3);
}
