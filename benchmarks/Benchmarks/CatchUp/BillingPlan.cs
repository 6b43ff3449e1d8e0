using System.Globalization;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>The tenants, and their nights. A night lasts one second, so that an outage need not be simulated.</summary>
internal sealed record BillingPlan(int TenantCount, DateTimeOffset FirstNight)
{
    public const int Nights = 10;

    /// <summary>This library's default for a node.</summary>
    public const int ConcurrentRuns = 16;

    public IEnumerable<string> Tenants =>
        Enumerable.Range(0, TenantCount).Select(number => $"tenant-{number.ToString(CultureInfo.InvariantCulture)}");

    /// <summary>The second, minute and hour fields of a cron expression in UTC.</summary>
    public string TimeFields => FormattableString.Invariant(
        $"{FirstNight.Second}-{FirstNight.Second + Nights - 1} {FirstNight.Minute} {FirstNight.Hour}");

    public DateTimeOffset End => FirstNight.AddSeconds(Nights);

    /// <summary>Returns a plan whose nights begin after a delay, and lie within one minute.</summary>
    public static BillingPlan After(TimeSpan delay, int tenantCount)
    {
        var first = DateTimeOffset.FromUnixTimeSeconds((DateTimeOffset.UtcNow + delay).ToUnixTimeSeconds());
        return new(tenantCount, first.Second + Nights > 60 ? first.AddSeconds(60 - first.Second) : first);
    }
}
