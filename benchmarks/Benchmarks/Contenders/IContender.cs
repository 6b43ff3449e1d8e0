namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// A participant in a benchmarked election: a candidate of this library or one of the alternatives. It lives until its
/// process exits.
/// </summary>
internal interface IContender
{
    /// <summary>
    /// Acquires the leadership if it is free, and otherwise joins the queue. Returns once it leads or waits.
    /// </summary>
    Task CampaignAsync();

    /// <summary>Hands the leadership to a waiting contender, and does not campaign again automatically.</summary>
    Task ResignAsync();
}
