namespace AspireElection.Benchmarks.Busy;

/// <summary>The attempts of a busy job so far.</summary>
/// <param name="Starts">The number of attempts that started.</param>
/// <param name="Finishes">The number of attempts that ran to their end without being canceled.</param>
internal sealed record AttemptCounts(int Starts, int Finishes);
