namespace AspireElection;

/// <summary>A store that reports which clock its timestamps belong to.</summary>
internal interface IStoreClock
{
    /// <summary>Null if it is not known, in which case the timestamps must be those of the caller's clock.</summary>
    TimeProvider? Clock { get; }
}
