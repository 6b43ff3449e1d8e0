namespace AspireElection.Tests.StoredData;

/// <summary>What a test must know about the recording of a fixture.</summary>
/// <param name="RecordedAt">When the last node stopped.</param>
/// <param name="CronTime">The occurrence for which the cron jobs ran.</param>
/// <param name="Token">The fencing token of the last leader.</param>
/// <param name="Parts">The names of the fixture's <see cref="FixtureParts"/>.</param>
internal sealed record FixtureHeader(DateTimeOffset RecordedAt, DateTimeOffset CronTime, long Token, string[] Parts);
