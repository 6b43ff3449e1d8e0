using System.ComponentModel;
using AspireElection.Dashboard.Formatting;
using AspireElection.History;

namespace AspireElection.Dashboard.Timeline;

/// <summary>Formats a leader change for display.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TransitionText
{
    /// <summary>Whether the previous leader handed over deliberately instead of failing.</summary>
    public static bool IsGraceful(Transition transition) => transition.IsHandover;

    /// <summary>
    /// Whether the new leader replaced an earlier one, which the first leader of an election does not.
    /// </summary>
    public static bool IsFailover(Transition transition) => transition.Reason != "first";

    /// <summary>
    /// Formats the leaderless time as <c>7.3 s</c>, as <c>1.0 s to 10.0 s</c>, or as <c>at least 7.3 s</c> if no upper
    /// bound is recorded. Returns null if the time is unknown.
    /// </summary>
    public static string? Gap(PlacedTransition placed)
    {
        if (placed.Gap is not { } gap)
            return null;
        if (!placed.IsAtLeast)
            return ShortDuration(gap);
        if (placed.MaxGap is { } max && max > gap)
            return GapText.Range(gap.TotalMilliseconds, max.TotalMilliseconds);
        return $"at least {ShortDuration(gap)}";
    }

    /// <summary>Describes how the previous term ended, for example <c>node-1 resigned</c>.</summary>
    public static string DescribeEnding(Transition transition) => TermEndText.Describe(transition);

    /// <summary>Describes a leader change, for example <c>node-1 resigned; node-2 took over after 12 ms</c>.</summary>
    public static string Describe(PlacedTransition placed)
    {
        var transition = placed.Transition;
        if (!IsFailover(transition))
            return $"{transition.Node} became the first leader on record";
        var verb = transition.Node == transition.PreviousNode ? "became leader again" : "took over";
        return $"{DescribeEnding(transition)}; {transition.Node} {verb} {DescribeDelay(placed)}";
    }

    /// <summary>
    /// Formats a short duration: in milliseconds below a second, and in tenths of a second below a minute.
    /// </summary>
    public static string ShortDuration(TimeSpan length) => length.TotalMilliseconds switch
    {
        < 59_950 and var milliseconds => GapText.Duration(milliseconds),
        var milliseconds => DisplayFormat.Milliseconds(milliseconds),
    };

    private static string DescribeDelay(PlacedTransition placed) =>
        placed is { IsAtLeast: true, Transition.FollowsSessionEnd: true, Gap: { } min, MaxGap: { } max }
            ? GapText.AfterSessionEnd(min.TotalMilliseconds, max.TotalMilliseconds)
            : $"after {Gap(placed) ?? "an unknown time"}";
}
