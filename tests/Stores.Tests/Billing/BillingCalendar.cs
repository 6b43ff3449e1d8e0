using AspireElection.Partitions;

namespace AspireElection.Tests.Billing;

/// <summary>Says which invoices must exist, from the tenants' times and the edit of the schedule.</summary>
internal sealed class BillingCalendar
{
    private static readonly string[] Seeded = ["north", "east", "south", "west"];

    private readonly Dictionary<string, PartitionKey> _tenants =
        Seeded.ToDictionary(name => name, name => new PartitionKey(name));

    private DateTimeOffset _editBegan = DateTimeOffset.MaxValue;
    private DateTimeOffset _editEnded = DateTimeOffset.MaxValue;

    /// <summary>The expression for a replica that starts now. The edit keeps every second night.</summary>
    public string Schedule => _editBegan == DateTimeOffset.MaxValue ? "* * * * * *" : "*/2 * * * * *";

    public int TenantCount => _tenants.Count;

    public PartitionKey this[string tenant] => _tenants[tenant];

    public void Set(PartitionKey tenant) => _tenants[tenant.Key] = tenant;

    public void BeginEdit(DateTimeOffset now) => _editBegan = now;

    public void EndEdit(DateTimeOffset now) => _editEnded = now;

    /// <summary>Lists the tenants that have nights from now on, and have not given notice.</summary>
    public IEnumerable<string> ListActive() => _tenants.Values.Where(t => t.Ends is null).Select(t => t.Key);

    /// <summary>While replicas with both schedules run, only the nights of both are required.</summary>
    public IEnumerable<Invoice> ListRequired(DateTimeOffset first, DateTimeOffset end) =>
        from offset in Enumerable.Range(0, (int)(end - first).TotalSeconds)
        let night = first.AddSeconds(offset)
        where night < _editBegan || IsInBothSchedules(night)
        from tenant in _tenants.Values
        where IsCustomer(tenant, night)
        select new Invoice(tenant.Key, night);

    public bool Allows(Invoice invoice) =>
        IsCustomer(_tenants[invoice.Tenant], invoice.Night) &&
        (invoice.Night <= _editEnded || IsInBothSchedules(invoice.Night));

    private static bool IsInBothSchedules(DateTimeOffset night) => night.Second % 2 == 0;

    private static bool IsCustomer(PartitionKey tenant, DateTimeOffset night) =>
        !(night < tenant.Begins || night >= tenant.Ends);
}
