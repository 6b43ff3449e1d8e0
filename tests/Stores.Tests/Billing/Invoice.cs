namespace AspireElection.Tests.Billing;

/// <summary>A row of the sample's table <c>invoices</c>.</summary>
/// <param name="Tenant">The tenant's name.</param>
/// <param name="Night">The occurrence, with the offset that the job has seen.</param>
internal sealed record Invoice(string Tenant, DateTimeOffset Night)
{
    public TenantDate For => new(Tenant, DateOnly.FromDateTime(Night.DateTime));
}

/// <summary>A local date of a tenant, which must have exactly one invoice.</summary>
internal sealed record TenantDate(string Tenant, DateOnly Date);
