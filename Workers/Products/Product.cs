namespace AspireElection.Workers.Products;

/// <summary>A row of the table <c>products</c>.</summary>
internal sealed record Product(long Id, string Name, int PriceCents, DateTime Updated);
