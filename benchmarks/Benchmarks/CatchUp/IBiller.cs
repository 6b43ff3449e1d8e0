namespace AspireElection.Benchmarks.CatchUp;

/// <summary>A node that writes one row into the table <c>invoices</c> for each tenant and night.</summary>
internal interface IBiller
{
    /// <summary>Stores the schedules of all tenants, and leaves nothing running.</summary>
    Task PrepareAsync();

    Task StartAsync();
}
