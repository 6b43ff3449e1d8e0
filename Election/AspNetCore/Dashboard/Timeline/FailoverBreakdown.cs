using System.ComponentModel;
using AspireElection.History;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The phases of a failover or handover as the new leader measured them, laid out as one bar.</summary>
/// <param name="Transition">The leader change whose phases are shown.</param>
/// <param name="Phases">The phases of the leader change in chronological order.</param>
/// <param name="TotalMs">The total duration of the leader change's phases, in milliseconds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FailoverBreakdown(PlacedTransition Transition, IReadOnlyList<FailoverPhase> Phases, double TotalMs)
{
    private const int MaxPhases = 12;
    private const double MaxMs = 1e9;

    internal string Kind => Transition.Transition.IsHandover ? "handover" : "failover";

    /// <summary>Returns the phases of the last failover or handover, or null if there has been none.</summary>
    public static FailoverBreakdown? OfLast(LeadershipTimeline timeline)
    {
        if (timeline.Transitions.LastOrDefault(t => TransitionText.IsFailover(t.Transition)) is not { } last)
            return null;
        // History entries from the store are untrusted, so the number of failover phases and their durations are
        // limited.
        var steps = last.Transition.Steps.Where(s => s.Ms is >= 0 and <= MaxMs).Take(MaxPhases).ToList();
        var total = steps.Sum(s => s.Ms);
        var phases = new List<FailoverPhase>();
        var elapsed = 0.0;
        foreach (var step in steps)
        {
            phases.Add(
                new FailoverPhase(step, total > 0 ? 100 * elapsed / total : 0, total > 0 ? 100 * step.Ms / total : 0));
            elapsed += step.Ms;
        }

        return new FailoverBreakdown(last, phases, total);
    }

    /// <summary>Says why the phases add up to more than the time without a leader, or null if they do not.</summary>
    internal string? ExplainTotal()
    {
        var total = TransitionText.ShortDuration(TimeSpan.FromMilliseconds(TotalMs));
        if (Transition.Gap is not { } gap || TotalMs < gap.TotalMilliseconds || total == TransitionText.Gap(Transition))
            return null;

        var start = Phases[0].Step.Name switch
        {
            "silence" => "the previous leader's last known sign of life",
            "drain" or "release" => "the start of the handover",
            _ => "the end of the previous term",
        };
        var end = Phases[^1].Step.Name == "first job" ? "the first job" : "the new term";
        return $"The phases cover {total}, from {start} to {end}. The takeover counts only the time without a leader.";
    }
}

/// <summary>One phase in the stacked bar that shows where a failover spent its time.</summary>
/// <param name="Step">The name and measured duration of the failover phase.</param>
/// <param name="Left">The phase's left edge, in percent of the bar's width.</param>
/// <param name="Width">The phase's width, in percent of the bar's width.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FailoverPhase(TransitionStep Step, double Left, double Width)
{
    /// <summary>The CSS class of the failover phase.</summary>
    public string CssClass => Step.Name switch
    {
        "silence" => "silence",
        "drain" => "drain",
        "release" => "release",
        "grant" => "grant",
        "first job" => "first-job",
        _ => "other",
    };

    /// <summary>The description of the failover phase, shown as a tooltip.</summary>
    public string Description => Step.Name switch
    {
        "silence" => "From the previous leader's last sign of life until it had to step down",
        "drain" => "From the stop signal until the previous leader finished its work",
        "release" => "Until the lease was released",
        "grant" => "Until the new leader acquired the lease",
        "first job" => "Until the new leader started its first job",
        _ => "",
    };
}
