using System.ComponentModel;

namespace AspireElection.Dashboard.Formatting;

/// <summary>The condition of an election, from best to worst. The status banner reports the worst one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Condition
{
    /// <summary>The election has a leader and no warnings.</summary>
    Healthy,

    /// <summary>The election has a leader and at least one warning.</summary>
    Warning,

    /// <summary>The election page has not finished its first read from the store.</summary>
    Loading,

    /// <summary>No node has joined the election.</summary>
    Empty,

    /// <summary>The election has no leader.</summary>
    Leaderless,

    /// <summary>The store is unavailable, so the displayed state of the election is stale.</summary>
    Unreachable,
}
