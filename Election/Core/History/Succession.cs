namespace AspireElection.History;

/// <summary>What a node had seen of the seat when it was granted it, by its own clock alone.</summary>
internal sealed record Succession
{
    public static Succession None { get; } = new();

    /// <summary>Who was last seen to lead; null when this node has seen nobody.</summary>
    public Leader? Previous { get; init; }

    /// <summary>True when the store showed that the last term was given back.</summary>
    public bool Released { get; init; }

    /// <summary>True when the store showed that it was not.</summary>
    public bool CutOff { get; init; }

    /// <summary>How it was seen to end before its lease, as its transition tells it: <c>died</c>, <c>disconnected</c>; else null.</summary>
    public string? Ended { get; init; }

    /// <summary>By how much longer it may have been: from the last sign of the one before to the end of its trust. Null where it was seen to end.</summary>
    public TimeSpan? Silence { get; init; }

    /// <summary>For how long nobody has been at work; null where nobody was seen to lead, nor the seat free.</summary>
    public TimeSpan? Leaderless { get; init; }

    /// <summary>Whether it may have been longer: the one before fell silent, and could trust in its term until then.</summary>
    public bool IsLeast { get; init; }

    /// <inheritdoc cref="Grant.SinceSessionEnded"/>
    public TimeSpan SinceSessionEnded { get; init; }

    /// <summary>From the request that the store confirmed to now.</summary>
    public TimeSpan Granted { get; init; }

    /// <summary>When this node began to lead, as a timestamp.</summary>
    public long LeadsAt { get; init; }
}
