using System.Globalization;
using AspireElection.Benchmarks.Caches;
using AspireElection.Benchmarks.Parts;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the figures of the warm cache, and describes how they were measured.</summary>
internal sealed class CacheTable(Findings findings)
{
    private static readonly string[] s_figures =
        [.. CacheSubject.All.SelectMany(subject => CacheMeasurement.All.Select(subject.FigureName))];

    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public static string Method
    {
        get
        {
            var loadMilliseconds = PriceSource.LoadTime.TotalMilliseconds;
            var periodMinutes = WarmCaches.Period.TotalMinutes;
            var outageSeconds = CacheCluster.Outage.TotalSeconds;
            return string.Create(CultureInfo.InvariantCulture, $"""
                The replicas run in one process, with separate connections. Counts are those of the worst round.
                The source is simulated: a load takes {loadMilliseconds} ms for {PriceSource.PriceCount:N0} prices.
                The period is {periodMinutes} minutes, and the maximum age is {CacheSetup.MaxAgeInPeriods} periods.

                - The **refresh delay** is the time from a refresh on a follower until all replicas serve the edit,
                  minus the load. One reader per replica polls with a 1 ms timer.
                - The **concurrent refreshes** follow one edit, and are spread over the replicas.
                - At a **cold start**, Redis has no value, and the replicas start and read concurrently.
                - The **outage** lasts {outageSeconds} s, with a period of {WarmCaches.OutagePeriod.TotalSeconds} s.
                  Each load fails after {PriceSource.FailureTime.TotalSeconds} s. One reader per replica pauses 10 ms
                  between reads, and a read is slow above {CacheCluster.SlowRead.TotalMilliseconds} ms.
                - A **warm read** is `GetAsync`, or `GetOrSetAsync` with a reused delegate, on one thread.
                  FusionCache also looks up a key, whereas a [warm cache](../docs/reference/cache.md) holds one value.
                - **FusionCache** uses Redis as its second level, backplane and distributed locker. `Duration` is the
                  period, and `FailSafeMaxDuration` is the maximum age. Eager refresh at 90% and a soft timeout of
                  100 ms come from its step-by-step guide. A refresh is `ExpireAsync` and a read. A read of an expired
                  value can wait for the distributed lock, which polls.
                - **Tuned**, no read waits for that lock: `Duration` is the maximum age, eager refresh begins after one
                  period, and a refresh is a load and `SetAsync`, so refreshes share no load. Tagging is off.
                - **{Names.Own}** runs a refresh as a job on the leader, which takes more requests than `SetAsync`.
                  A refresh never joins a running load, which might have missed its edit, so a burst can need a second.
                """);
        }
    }

    public bool HasFigures => s_figures.Any(figure => findings.Find(figure) is not null);

    public string Table => TextTable.Of(
        ["3 replicas on Redis", .. CacheSubject.All.Select(subject => $"{subject.Library}:")],
        CacheMeasurement.All.Select(FormatRow));

    /// <summary>The section of the benchmark page followed by a blank line, or an empty string.</summary>
    public string Section
    {
        get
        {
            if (!HasFigures)
                return string.Empty;

            return $"""
                ## A warm cache

                {Table}

                {findings.Caption(s_figures)}

                The refresh delay excludes the load, and counts are those of the worst round. See
                [the method and FusionCache's settings](../../benchmarks/README.md#a-warm-cache).


                """;
        }
    }

    private string[] FormatRow(CacheMeasurement measurement) =>
        [measurement.Title, .. CacheSubject.All.Select(subject => FormatCell(subject, measurement))];

    private string FormatCell(CacheSubject subject, CacheMeasurement measurement) =>
        Find(subject, measurement) is { } value ? FiguresTable.Cell(value, measurement.Unit) : "not measured";

    private double? Find(CacheSubject subject, CacheMeasurement measurement) =>
        findings.Find(subject.FigureName(measurement)) is { } row ? measurement.GetValue(row) : null;
}
