using System.ComponentModel;
using AspireElection.Dashboard.Formatting;
using AspireElection.History;

namespace AspireElection.Dashboard.Timeline;

/// <summary>Formats a leader change for display.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TransitionText
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Whether the previous leader handed over deliberately instead of failing.</summary>
    public static bool IsGraceful(Transition transition) => transition.IsHandover;

    /// <summary>
    /// Whether the new leader replaced an earlier one, which the first leader of an election does not.
    /// </summary>
    public static bool IsFailover(Transition transition) => transition.Reason != "first";

    /// <summary>
    /// Formats the leaderless time as <c>7.3 s</c>, as <c>at least 7.3 s</c>, or as <c>up to 2.0 s</c> if the lower
    /// bound is close to zero. Returns null if the time is unknown.
    /// </summary>
    public static string? Gap(PlacedTransition placed)
    {
        if (placed.Gap is not { } gap)
            return null;
        if (!placed.IsAtLeast)
            return ShortDuration(gap);
        if (gap < Second && placed.MaxGap is { } max)
            return $"up to {ShortDuration(max)}";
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
        return $"{DescribeEnding(transition)}; {transition.Node} {verb} after {Gap(placed) ?? "an unknown time"}";
    }

    /// <summary>
    /// Formats a short duration: in milliseconds below a second, and in tenths of a second below a minute.
    /// </summary>
    public static string ShortDuration(TimeSpan length) => length.TotalMilliseconds switch
    {
        0 => "0 ms",
        < 1 => "less than 1 ms",
        >= 1000 and < 59_950 => FormattableString.Invariant($"{length.TotalSeconds:0.0} s"),
        var milliseconds => DisplayFormat.Milliseconds(milliseconds),
    };
}
