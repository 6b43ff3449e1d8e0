using System.ComponentModel;

namespace AspireElection.Dashboard.Watching;

/// <summary>Whether a leader responds to the election page's HTTP probes. Times are from the page's clock.</summary>
/// <param name="Term">The term of the leader.</param>
/// <param name="RespondedAt">When the last successful probe was sent.</param>
/// <param name="HasConfirmedLeadership">
/// Whether the node has confirmed that it is the leader. Only then does a later denial count as a failed probe.
/// </param>
/// <param name="UnresponsiveSince">When the first failed probe was sent, or null while the leader responds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderLiveness(
    long Term, DateTimeOffset RespondedAt, bool HasConfirmedLeadership, DateTimeOffset? UnresponsiveSince)
{
    private static readonly TimeSpan MaxProbeSpacing = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The estimated time at which the leader stopped responding, accurate to half a probe interval, or null while it
    /// responds.
    /// </summary>
    public DateTimeOffset? EndedAt =>
        UnresponsiveSince is { } failedAt ? RespondedAt + (failedAt - RespondedAt) / 2 : null;

    /// <summary>
    /// Whether the node was seen leading shortly before <see cref="EndedAt"/>. Otherwise it may have stepped down much
    /// earlier, because probes pause while the page has no viewers.
    /// </summary>
    internal bool LedUntilEnd => HasConfirmedLeadership && UnresponsiveSince - RespondedAt <= MaxProbeSpacing;

    /// <summary>Whether the node responded to the last probe, but denied that it still leads.</summary>
    internal bool HasSteppedDown { get; init; }

    /// <summary>
    /// Returns the leader's liveness after another probe. Failed probes of a leader that has never responded are
    /// ignored, because it may be unreachable only from the election page.
    /// </summary>
    internal static LeaderLiveness? After(LeaderLiveness? before, long term, DateTimeOffset sentAt, ProbeResult result)
    {
        var known = before?.Term == term ? before : null;
        var hasConfirmed = known?.HasConfirmedLeadership == true || result == ProbeResult.Leader;
        var hasFailed = hasConfirmed ? result != ProbeResult.Leader : result == ProbeResult.NoResponse;
        if (!hasFailed)
            return new LeaderLiveness(term, sentAt, hasConfirmed, null);
        if (known is null)
            return before;

        var hasSteppedDown = result == ProbeResult.NotLeader;
        return known with { UnresponsiveSince = known.UnresponsiveSince ?? sentAt, HasSteppedDown = hasSteppedDown };
    }
}

/// <summary>The result of probing a node.</summary>
internal enum ProbeResult
{
    /// <summary>The node did not respond to the probe.</summary>
    NoResponse,

    /// <summary>The probed node reported that it is the leader.</summary>
    Leader,

    /// <summary>The probed node reported that it is not the leader.</summary>
    NotLeader,

    /// <summary>The node, or a proxy, responded with a status that says nothing about its role.</summary>
    Error,
}
