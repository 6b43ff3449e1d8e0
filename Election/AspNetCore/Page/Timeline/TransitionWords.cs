using System.ComponentModel;
using AspireElection.Dashboard.Words;
using AspireElection.History;

namespace AspireElection.Dashboard.Timeline;

/// <summary>A transition in words.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TransitionWords
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The old leader handed over, rather than fell silent.</summary>
    public static bool IsGraceful(Transition transition) => transition.Reason is "resigned" or "preempted" or "stopped" or "released";

    /// <summary>Somebody led before: a first leader replaces nobody.</summary>
    public static bool IsFailover(Transition transition) => transition.Reason != "first";

    /// <summary>
    /// How long no leader was at work, the one number of a failover: <c>7.3 s</c>, <c>at least 7.3 s</c>, or <c>up to 2.0 s</c> where it may have been
    /// next to nothing; null where it is not known.
    /// </summary>
    public static string? Gap(PlacedTransition placed) => placed.Gap is not { } gap ? null
        : !placed.IsAtLeast ? Brief(gap)
        : gap >= Second || placed.Most is not { } most ? $"at least {Brief(gap)}"
        : $"up to {Brief(most)}";

    /// <summary>How the term before ended: <c>node-1 resigned</c>.</summary>
    public static string Ending(Transition transition)
    {
        var before = transition.PreviousNode ?? "an unknown leader";
        return transition.Reason switch
        {
            "first" => "there was no leader known before",
            "resigned" => $"{before} resigned",
            "released" => $"{before} gave the seat back",
            "preempted" => $"{before} made way for one of higher priority",
            "stopped" => $"{before} was stopped and handed over",
            "expired" => $"{before} fell silent",
            "died" => $"the process of {before} ended",
            "disconnected" => $"the connection of {before} closed",
            "lost" => $"{before} lost the seat",
            _ when transition.PreviousNode is null => "who led before is not known",
            _ => $"{before} led before and why it ceased is not known",
        };
    }

    /// <summary>What happened: <c>node-1 resigned; node-2 led 12 ms later</c>.</summary>
    public static string Whole(PlacedTransition placed)
    {
        var transition = placed.Transition;
        if (!IsFailover(transition))
            return $"{transition.Node} became the first leader that is known";
        var again = transition.Node == transition.PreviousNode ? " again" : "";
        return $"{Ending(transition)}; {transition.Node} led{again} "
            + (Gap(placed) is { } gap ? $"{gap} later" : "after a time that is not known");
    }

    /// <summary>Times without a leader are mostly of some milliseconds; up to a minute they are told to a tenth of a second.</summary>
    public static string Brief(TimeSpan length) => length.TotalMilliseconds switch
    {
        0 => "0 ms",
        < 1 => "less than 1 ms",
        >= 1000 and < 59_950 => FormattableString.Invariant($"{length.TotalSeconds:0.0} s"),
        var milliseconds => Texts.Milliseconds(milliseconds),
    };
}
