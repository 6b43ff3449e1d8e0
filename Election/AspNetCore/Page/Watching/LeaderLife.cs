using System.ComponentModel;

namespace AspireElection.Dashboard.Watching;

/// <summary>Whether a leader responds to the page's probes. Times are from the page's clock.</summary>
/// <param name="Term">The term of the leader.</param>
/// <param name="AnsweredAt">When the last successful probe was sent.</param>
/// <param name="HasLed">
/// Whether the node has confirmed that it is the leader. Only then does a later denial count as a failed probe.
/// </param>
/// <param name="SilentSince">When the first failed probe was sent, or null while the leader responds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderLife(long Term, DateTimeOffset AnsweredAt, bool HasLed, DateTimeOffset? SilentSince)
{
    /// <summary>
    /// The estimated time at which the leader stopped, accurate to half a probe interval, or null while it responds.
    /// </summary>
    public DateTimeOffset? EndedAt => SilentSince is { } silent ? AnsweredAt + (silent - AnsweredAt) / 2 : null;

    /// <summary>
    /// Returns the state after another probe. Failures of a leader that has never responded are ignored, because it may
    /// be unreachable only from the page.
    /// </summary>
    internal static LeaderLife? After(LeaderLife? before, long term, DateTimeOffset sentAt, CallAnswer answer)
    {
        var known = before?.Term == term ? before : null;
        var hasLed = known?.HasLed == true || answer == CallAnswer.Leads;
        if (answer == CallAnswer.None || (answer == CallAnswer.Follows && hasLed))
            return known is null ? before : known with { SilentSince = known.SilentSince ?? sentAt };
        return new LeaderLife(term, sentAt, hasLed, null);
    }
}

/// <summary>The result of probing a node.</summary>
internal enum CallAnswer
{
    /// <summary>The node did not respond.</summary>
    None,

    /// <summary>The node is the leader.</summary>
    Leads,

    /// <summary>
    /// The node is not the leader of its first election, which is the only one that the probe covers.
    /// </summary>
    Follows,
}
