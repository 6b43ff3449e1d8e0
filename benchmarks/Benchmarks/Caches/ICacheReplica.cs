namespace AspireElection.Benchmarks.Caches;

/// <summary>One replica of an application that caches a <see cref="PriceList"/>.</summary>
internal interface ICacheReplica : IAsyncDisposable
{
    bool IsLeader { get; }

    Task StartAsync(CancellationToken token);

    ValueTask<PriceList> GetAsync();

    /// <summary>Does what the application would do after it has committed an edit.</summary>
    Task RefreshAsync();
}
