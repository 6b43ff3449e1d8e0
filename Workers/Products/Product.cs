namespace AspireElection.Workers.Products;

/// <summary>A row of the table <c>products</c>, with the fencing token of the term that cached it.</summary>
internal sealed record Product(long Id, string Name, int PriceCents, DateTime Updated, long Term);
