namespace AspireElection;

/// <summary>An observation of the state of a lease.</summary>
/// <param name="Leader">The holder of the lease, or null if the lease is free.</param>
/// <param name="EndsAt">
/// When the lease expires unless it is renewed, as a timestamp of the observer's <see cref="TimeProvider"/>: the time
/// of the observation plus the remaining lease time. Undefined if <paramref name="Leader"/> is null.
/// </param>
/// <param name="Released">
/// Whether the store reported that the last term was released rather than ended by a failure.
/// </param>
public sealed record Sighting(Leader? Leader, long EndsAt, bool Released = false);
