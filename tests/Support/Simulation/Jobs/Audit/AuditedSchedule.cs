using Cronos;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>A cron expression in a time zone, as Cronos reads it.</summary>
internal sealed record AuditedSchedule(string Expression, string Zone = "UTC")
{
    public bool IsAtMostDaily => HasOneValueInEach(Fields[..^3]);

    public bool IsAtMostHourly => HasOneValueInEach(Fields[..^4]);

    private string[] Fields => Expression.Split(' ');

    public static bool IsKnownZone(string? zone) => zone is null || TimeZoneInfo.TryFindSystemTimeZoneById(zone, out _);

    /// <summary>Lists the occurrences from one time until before another, each with the offset of the zone.</summary>
    public IEnumerable<DateTimeOffset> ListOccurrences(DateTimeOffset from, DateTimeOffset until) => from < until
        ? CronExpression.Parse(Expression, Fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard)
            .GetOccurrences(from, until, TimeZoneInfo.FindSystemTimeZoneById(Zone))
        : [];

    public override string ToString() => $"'{Expression}' in {Zone}";

    private static bool HasOneValueInEach(string[] fields) => fields.All(field => field.All(char.IsAsciiDigit));
}
