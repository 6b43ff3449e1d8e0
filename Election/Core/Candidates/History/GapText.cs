using static System.FormattableString;

namespace AspireElection.History;

/// <summary>Describes the time without a leader, for the log and the election page.</summary>
internal static class GapText
{
    /// <summary>Returns the words that follow "There was no leader for".</summary>
    public static string ForLog(Transition transition)
    {
        if (transition.LeaderlessMs is not { } min)
            return "an unknown time";
        if (!transition.IsAtLeast)
            return Duration(min);

        var max = min + transition.SilenceMs;
        return transition.FollowsSessionEnd ? AfterSessionEnd(min, max) : Range(min, max);
    }

    public static string Range(double minMs, double maxMs) => $"{Duration(minMs)} to {Duration(maxMs)}";

    public static string AfterSessionEnd(double minMs, double maxMs) =>
        $"{Duration(minMs)} after its session ended, and at most {Duration(maxMs)} after its last renewal";

    public static string Duration(double milliseconds) => milliseconds switch
    {
        <= 0 => "0 ms",
        < 1 => "less than 1 ms",
        < 999.5 => Invariant($"{milliseconds:0} ms"),
        _ => Invariant($"{milliseconds / 1000:0.0} s"),
    };
}
