namespace AspireElection.Tests.Billing;

/// <summary>A row of the sample's table <c>tenants</c>. Its contract begins and ends at local midnight.</summary>
/// <param name="Name">The key.</param>
/// <param name="Zone">The IANA ID of its time zone, or null for the schedule's, which is UTC.</param>
internal sealed record Tenant(string Name, string? Zone)
{
    /// <summary>The first date that is billed.</summary>
    public DateOnly? Begins { get; init; }

    /// <summary>The first date that is no longer billed.</summary>
    public DateOnly? Ends { get; init; }

    public bool IsOnHold { get; init; }

    public TimeZoneInfo TimeZone => TimeZoneInfo.FindSystemTimeZoneById(Zone ?? "UTC");

    public bool IsCustomerOn(DateOnly date) => !(date < Begins || date >= Ends);

    public DateOnly DateAt(DateTimeOffset time) =>
        DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(time, TimeZone).DateTime);

    /// <summary>Returns the time in UTC at which a local date begins.</summary>
    public DateTime? MidnightOf(DateOnly? date) =>
        date is null ? null : TimeZoneInfo.ConvertTimeToUtc(date.Value.ToDateTime(TimeOnly.MinValue), TimeZone);
}
