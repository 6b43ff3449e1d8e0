using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>
/// Checks a cron job as an accountant would, from Cronos, the <see cref="AuditTrail"/> and the public API. It must not
/// use the scheduler's rules, schedules or stored plans, or it would share their mistakes.
/// </summary>
internal static class Auditor
{
    private const int MaxRunsShown = 8;

    /// <summary>Describes the violations and the events of the first one, or returns null if there is none.</summary>
    /// <param name="trail">What the test has done.</param>
    /// <param name="reading">What the API returns now.</param>
    /// <param name="caughtUpThrough">The time through which all owed occurrences have had time to succeed.</param>
    public static string? Audit(AuditTrail trail, JobReading reading, DateTimeOffset? caughtUpThrough = null)
    {
        var violations = trail.Keys.Keys
            .SelectMany(key => new KeyAudit(trail, key, reading).Check(caughtUpThrough ?? Period.Always))
            .ToList();
        if (violations is not [var first, ..])
            return null;

        var unfinished = reading.Unfinished.Where(run => (run.Key ?? AuditTrail.LeaderKey) == first.Key)
            .OrderBy(run => (run.ScheduledTime - first.Occurrence).Duration()).Take(MaxRunsShown)
            .OrderBy(run => run.ScheduledTime);
        return string.Join(
            Environment.NewLine,
            [
                .. violations.GroupBy(violation => violation.Rule).Select(same => $"{same.First()} ({same.Count()})"),
                $"Events of {trail.Job} and {first.Key}, in UTC:",
                .. trail.ListEvents(first.Key, first.Occurrence),
                $"{AuditTrail.Format(trail.Now)} AUDIT finds nearby: {string.Join("; ", unfinished.Select(Describe))}",
            ]);
    }

    private static string Describe(UnfinishedOccurrence run) =>
        $"{AuditTrail.Format(run.ScheduledTime)} {run.Outcome}, {(run.IsOwed ? "owed" : "listed")}";
}
