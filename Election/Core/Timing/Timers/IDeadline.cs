namespace AspireElection.Timing;

/// <summary>Something that must end on time, such as a trust window.</summary>
internal interface IDeadline
{
    /// <summary>
    /// The timestamp of the deadline, which may be extended, or <see cref="long.MinValue"/> once it has ended.
    /// </summary>
    long ExpiresAt { get; }

    /// <summary>Called when the deadline has passed.</summary>
    void Expire();
}
