namespace AspireElection;

/// <summary>How long a store waits for its server's answer.</summary>
internal static class RequestBound
{
    /// <summary>Of a request that no lease bounds.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    /// <summary>Of what only makes way sooner than the end of a lease would.</summary>
    public static readonly TimeSpan Leaving = TimeSpan.FromSeconds(1);

    /// <summary>A third of the lease leaves time for another attempt before the lease ends.</summary>
    public static TimeSpan Of(TimeSpan lease) => lease / 3 < Longest ? lease / 3 : Longest;
}
