namespace AspireElection.History;

/// <summary>The inputs from which a new leader builds its <see cref="Transition"/>.</summary>
/// <param name="Term">The new term.</param>
/// <param name="Since">When the term started, by the new leader's wall clock.</param>
/// <param name="Lease">The lease duration, which bounds any step between two running nodes.</param>
/// <param name="Seen">What the new leader observed about the previous term.</param>
/// <param name="HandOverNote">The latest handover note, or null if there is none.</param>
/// <param name="Logged">The last recorded transition, read only if this node has observed no leader.</param>
/// <param name="FirstJob">The time from the start of the term to its first job, or null if no job has started.</param>
internal sealed record TransitionFacts(
    Term Term, DateTimeOffset Since, TimeSpan Lease, Succession Seen, HandOverNote? HandOverNote, Transition? Logged, TimeSpan? FirstJob)
{
    public Transition ToTransition()
    {
        var (previous, node) = Previous();
        // A note from an older term says nothing about a later leader that was killed.
        var said = HandOverNote is { } left && left.Term == previous && previous > 0 ? left : null;
        var transition = new Transition { Term = Term.Token, Node = Term.Candidate.NodeId, At = Since, PreviousTerm = previous, PreviousNode = node };
        var grant = Seen.Leaderless ?? Seen.Granted;
        if (previous == 0)
            return transition with { Reason = "first", Steps = [Step("grant", Seen.Granted), .. AfterGrant()] };
        if (said is { Reason: "resigned" or "preempted" or "stopped" })
        {
            var release = ReleaseAfter(said, grant);
            return transition with
            {
                Reason = said.Reason,
                LeaderlessMs = Seen.Previous is null ? LeaderlessSince(said) : Rounded(grant + (said.DrainMs is null ? default : release ?? default)),
                Steps = [.. Drain(said), .. Release(release), Step("grant", grant), .. AfterGrant()],
            };
        }

        var reason = said?.Reason ?? Seen.Ended ?? (Seen.Released ? "released" : Seen.CutOff || Seen.Leaderless is not null ? "expired" : "unknown");
        // A node that never observed a leader found the lease free and cannot know for how long it had been.
        if (Seen.Previous is null)
            return transition with { Reason = reason, LeaderlessMs = said is null ? null : LeaderlessSince(said), Steps = [Step("grant", grant), .. AfterGrant()] };
        var own = OwnWord(said);
        return transition with
        {
            Reason = reason,
            LeaderlessMs = Rounded(own ?? grant),
            IsAtLeast = own is null && Seen.IsLeast,
            Steps = [.. Silence(), Step("grant", grant), .. AfterGrant()],
        };
    }

    /// <summary>
    /// Computes the gap from the note of an unresponsive leader, which knows exactly when it stepped down. This
    /// compares two wall clocks, so it returns null if the result is implausible.
    /// </summary>
    private TimeSpan? OwnWord(HandOverNote? said) =>
        said is not null && Seen.IsLeast && Since - said.At - TimeSpan.FromMilliseconds(said.DrainMs ?? 0) is var gap && gap > TimeSpan.Zero && gap <= Seen.Leaderless + Seen.Silence ? gap : null;

    private (long Term, string? Node) Previous()
    {
        (long Term, string? Node)[] known =
            [(HandOverNote?.Term ?? 0, HandOverNote?.Node), (Seen.Previous?.Term ?? 0, Seen.Previous?.NodeId), (Logged?.Term ?? 0, Logged?.Node)];
        return known.Where(k => k.Term > 0 && k.Term < Term.Token).DefaultIfEmpty().MaxBy(k => k.Term);
    }

    /// <summary>
    /// Computes the time from the end of the drain (or its start, if the end is unknown) until the lease was observed
    /// to be free. This compares two wall clocks, so it returns null if the result is implausible.
    /// </summary>
    private TimeSpan? ReleaseAfter(HandOverNote said, TimeSpan grant) =>
        Since - grant - said.At - TimeSpan.FromMilliseconds(said.DrainMs ?? 0) is var release && release >= TimeSpan.Zero && release <= Lease ? release : null;

    private double? LeaderlessSince(HandOverNote said) =>
        Since - said.At - TimeSpan.FromMilliseconds(said.DrainMs ?? 0) is var gap && gap >= TimeSpan.Zero ? Rounded(gap) : null;

    private static IEnumerable<TransitionStep> Drain(HandOverNote said) => said.DrainMs is { } drain ? [new("drain", Math.Round(drain, 3))] : [];

    private static IEnumerable<TransitionStep> Release(TimeSpan? release) => release is { } took ? [Step("release", took)] : [];

    private IEnumerable<TransitionStep> Silence() => Seen.Silence is { } silence ? [Step("silence", silence)] : [];

    private IEnumerable<TransitionStep> AfterGrant() => FirstJob is { } first ? [Step("first job", first)] : [];

    private static TransitionStep Step(string name, TimeSpan took) => new(name, Rounded(took));

    private static double Rounded(TimeSpan took) => Math.Round(took.TotalMilliseconds, 3);
}
