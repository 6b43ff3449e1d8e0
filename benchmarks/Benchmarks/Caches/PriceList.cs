namespace AspireElection.Benchmarks.Caches;

/// <summary>The cached value.</summary>
/// <param name="Revision">The number of edits before the load began.</param>
/// <param name="Prices">The price of each product.</param>
internal sealed record PriceList(int Revision, Dictionary<string, decimal> Prices);
