namespace AspireElection.History;

/// <summary>Describes how the term before a leader change ended, for the log and the election page.</summary>
internal static class TermEndText
{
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
    /// Returns the words that follow a failover's duration in a summary, such as <c>after node-1 lost the lease</c>.
    /// </summary>
    public static string Summarize(Transition transition)
    {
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
        _ when transition.FollowsOutage => "lost its lease during a store outage",
        "disconnected" when transition.FollowsSessionEnd => "lost its database session",
        "disconnected" => "lost its connection to the store",
        "lost" => "lost the lease",
        _ => "stopped renewing its lease",
    };

    /// <summary>Returns what happened to the previous leader, or null if that is unknown.</summary>
    private static string? DescribeCause(Transition transition, string previous) => transition.Reason switch
    {
        "resigned" => $"{previous} resigned",
        "released" => $"{previous} released the lease",
        "preempted" => $"{previous} yielded to a higher-priority candidate",
        "stopped" => $"{previous} shut down and handed over",
        "died" => $"the process of {previous} exited",
        "unknown" when !transition.FollowsOutage => null,
        "disconnected" or "expired" or "lost" or "unknown" => $"{previous} {ForLog(transition)}",
        _ => null,
    };
}
