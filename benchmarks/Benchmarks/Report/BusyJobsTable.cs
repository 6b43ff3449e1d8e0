using System.Globalization;
using AspireElection.Benchmarks.Busy;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the figures of jobs that fill the thread pool, and describes how they were measured.</summary>
internal sealed class BusyJobsTable(Findings findings)
{
    private static readonly BusyBody[] s_bodies = Enum.GetValues<BusyBody>();

    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public static string Method
    {
        get
        {
            var jobSeconds = BusyJob.Duration.TotalSeconds;
            var itemMilliseconds = BusyJob.ItemDuration.TotalMilliseconds;
            var limitSeconds = BusyCluster.WatchLimit.TotalSeconds;
            var extraSeconds = BusyCluster.WatchAfterFinish.TotalSeconds;
            return string.Create(CultureInfo.InvariantCulture, $"""
                Each cell is one round with two node processes and the default thread pool settings.
                An attempt works for {jobSeconds} s from its own start, unless its token is canceled.
                In the first two columns, each item blocks its thread for {itemMilliseconds} ms, and the cells run
                concurrently. The CPU-bound job is a `Parallel.ForEach` whose items spin for as long, and its cells run
                one at a time. Starts are counted on both nodes until {extraSeconds} s after an attempt has finished.
                A job is unfinished if no attempt finishes within {limitSeconds} s. {Names.Own} runs an hourly job
                with default options; Quartz and Hangfire use the [settings above](#library-settings).
                """);
        }
    }

    /// <summary>Whether the run measured at least one cell.</summary>
    public bool HasFigures => BusySubject.All
        .SelectMany(CellsOf)
        .Any(cell => findings.Find(cell.StartsFigure) is not null);

    public string Table => TextTable.Of(
        ["busy job", .. s_bodies.Select(BusyCell.TitleOf)],
        BusySubject.All.Select(FormatRow));

    /// <summary>The section of the benchmark page followed by a blank line, or an empty string.</summary>
    public string Section
    {
        get
        {
            if (!HasFigures)
                return string.Empty;

            return $"""
                ## Busy jobs

                A job that fills the thread pool can delay its own node's renewals. The ideal result is one start.

                {Table}

                {findings.Caption(BusySubject.All.SelectMany(CellsOf).Select(cell => cell.StartsFigure))}

                Each cell is [one round with two nodes](../../benchmarks/README.md#busy-jobs).


                """;
        }
    }

    private static IEnumerable<BusyCell> CellsOf(BusySubject subject) =>
        s_bodies.Select(body => new BusyCell(subject, body));

    private string[] FormatRow(BusySubject subject) => [subject.Title, .. CellsOf(subject).Select(FormatCell)];

    private string FormatCell(BusyCell cell)
    {
        var starts = findings.Find(cell.StartsFigure);
        var finishes = findings.Find(cell.FinishesFigure);
        if (starts is null || finishes is null)
            return "not measured";

        var noun = starts.Median == 1 ? "start" : "starts";
        var outcome = finishes.Median > 0 ? "finished" : "unfinished";
        return $"{Numbers.Text(starts.Median)} {noun}, {outcome}";
    }
}
