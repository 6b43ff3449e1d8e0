namespace AspireElection.History;

/// <summary>Describes how the term before a leader change ended, for the log and the election page.</summary>
internal static class TermEndText
{
    private const string LostInOutage = "lost its lease during a store outage";
    private const string StoppedRenewing = "stopped renewing its lease";

    /// <summary>Returns a clause that stands alone, for example <c>node-1 resigned</c>.</summary>
    public static string Describe(Transition transition)
    {
        if (transition.Reason == "first")
            return "no earlier leader is recorded";
        if (DescribeCause(transition, transition.PreviousNode ?? "an unknown leader") is { } cause)
            return cause;
        if (transition.PreviousNode is null)
            return "the previous leader is unknown";
        return $"the term of {transition.PreviousNode} ended for an unknown reason";
    }

    /// <summary>
    /// Returns the words that follow a failover's duration in a summary, for example <c>graceful</c> or <c>after node-1
    /// lost the lease</c>.
    /// </summary>
    public static string Summarize(Transition transition)
    {
        if (transition.IsHandover)
            return "graceful";
        if (transition is { Reason: "lost" or "unknown", FollowsOutage: true })
            return "after a store outage";

        var cause = DescribeCause(transition, transition.PreviousNode ?? "the leader");
        return cause is null ? "reason unknown" : $"after {cause}";
    }

    /// <summary>
    /// Returns the words that follow the previous leader's name in the log of a failover, for example <c>exited</c>.
    /// </summary>
    public static string ForLog(Transition transition) => transition.Reason switch
    {
        "died" => "exited",
        _ when transition.FollowsOutage => LostInOutage,
        "lost" => "lost its lease",
        _ => StoppedRenewing,
    };

    /// <summary>Returns what happened to the previous leader, or null if that is unknown.</summary>
    private static string? DescribeCause(Transition transition, string previous) => transition.Reason switch
    {
        "resigned" => $"{previous} resigned",
        "released" => $"{previous} released the lease",
        "preempted" => $"{previous} yielded to a higher-priority candidate",
        "stopped" => $"{previous} shut down and handed over",
        "died" => $"the process of {previous} exited",
        "disconnected" => $"the connection of {previous} closed",
        "expired" or "lost" or "unknown" when transition.FollowsOutage => $"{previous} {LostInOutage}",
        "expired" => $"{previous} {StoppedRenewing}",
        "lost" => $"{previous} lost the lease",
        _ => null,
    };
}
