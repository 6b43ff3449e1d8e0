namespace AspireElection.Tests.Billing;

/// <summary>
/// Says which invoices must exist, from the tenants' rows and the edits of the schedule. It uses neither the library
/// nor a cron parser.
/// </summary>
internal sealed class BillingCalendar
{
    /// <summary>The rows that the sample inserts.</summary>
    private static readonly Tenant[] Seeded =
    [
        new("north", "Europe/Oslo"),
        new("east", "Asia/Tokyo"),
        new("south", "Australia/Sydney"),
        new("west", "America/Los_Angeles"),
    ];

    private static readonly TimeSpan FirstTime = TimeSpan.FromHours(2);
    private static readonly TimeSpan MovedTime = TimeSpan.FromHours(3.5);

    private readonly Dictionary<string, Tenant> _tenants = Seeded.ToDictionary(tenant => tenant.Name);
    private readonly List<Tenant> _everyRow = [.. Seeded];
    private DateTimeOffset? _thinningBegan;
    private DateTimeOffset? _thinningEnded;

    /// <summary>The expression for a replica that starts now.</summary>
    public string Schedule { get; private set; } = "0 2 * * *";

    public int TenantCount => _tenants.Count;

    public Tenant this[string name] => _tenants[name];

    public void Set(Tenant tenant)
    {
        _tenants[tenant.Name] = tenant;
        _everyRow.Add(tenant);
    }

    /// <summary>Edits the time of day, which changes no date.</summary>
    public void MoveTime() => Schedule = "30 3 * * *";

    /// <summary>Edits the schedule so that it keeps the odd days of each month.</summary>
    public void BeginThinning(DateTimeOffset now)
    {
        Schedule = "30 3 */2 * *";
        _thinningBegan = now;
    }

    public void EndThinning(DateTimeOffset now) => _thinningEnded = now;

    /// <summary>Returns the tenants that are not on hold, and have not given notice.</summary>
    public IEnumerable<Tenant> GetActive() =>
        _tenants.Values.Where(tenant => tenant is { Ends: null, IsOnHold: false });

    /// <summary>While replicas with both schedules run, only the dates of both are required.</summary>
    public IEnumerable<TenantDate> GetRequired(DateOnly first, DateOnly last) =>
        from day in Enumerable.Range(first.DayNumber, last.DayNumber - first.DayNumber + 1)
        let date = DateOnly.FromDayNumber(day)
        from tenant in _tenants.Values
        where tenant.IsCustomerOn(date)
        where _thinningBegan is null || date < tenant.DateAt(_thinningBegan.Value) || IsKept(date)
        select new TenantDate(tenant.Name, date);

    public bool Allows(Invoice invoice, DateTimeOffset now)
    {
        var isThinnedOut = invoice.Night > _thinningEnded && !IsKept(invoice.For.Date);
        var rows = _everyRow.Where(row => row.Name == invoice.Tenant);
        return invoice.Night <= now && !isThinnedOut && _tenants[invoice.Tenant].IsCustomerOn(invoice.For.Date) &&
            rows.Any(row => IsScheduledTime(invoice.Night, row.TimeZone));
    }

    /// <summary>Whether a night began late, because the change to daylight saving time has skipped 02:00.</summary>
    public static bool FollowsGap(DateTimeOffset night, TimeZoneInfo zone) =>
        night.TimeOfDay == FirstTime + TimeSpan.FromHours(1) && zone.IsInvalidTime(night.Date + FirstTime);

    private static bool IsKept(DateOnly date) => date.Day % 2 == 1;

    private static bool IsScheduledTime(DateTimeOffset night, TimeZoneInfo zone) =>
        night.Offset == zone.GetUtcOffset(night) &&
        (night.TimeOfDay == FirstTime || night.TimeOfDay == MovedTime || FollowsGap(night, zone));
}
