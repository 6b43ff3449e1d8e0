namespace AspireElection.Stores.Postgres;

/// <summary>The observed state of a lease.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="Sighting">The leader, and when its lease expires.</param>
/// <param name="LeaseDuration">The lease duration of the last term, or null if there was none.</param>
/// <param name="ServerTime">The server's time of the read, in microseconds.</param>
internal sealed record LeaseSnapshot(string Election, Sighting Sighting, TimeSpan? LeaseDuration, long ServerTime);
