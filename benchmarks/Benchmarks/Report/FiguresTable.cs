namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the medians of a benchmark run as tables that compare this library with the alternatives.</summary>
internal sealed class FiguresTable(Findings findings)
{
    private static readonly string[] s_headers = ["measurement", $"{Names.Own}:", "others:", ":"];
    private static readonly string[] s_otherStores = [Names.Etcd, Names.Quorum, Names.Files];
    private static readonly string[] s_otherStoreMeasurements = [Names.Resigned, Names.Killed];

    private static IEnumerable<string> ComparedFigures =>
        from comparison in Group.All
        from row in comparison.Rows
        from library in comparison.Others.Prepend(Names.Own)
        select Names.Of(comparison.Store, library, row.What);

    private static IEnumerable<string> OtherStoreFigures =>
        from store in s_otherStores
        from measurement in s_otherStoreMeasurements
        select Names.Of(store, Names.Own, measurement);

    public string Text => $"""
        {TextTable.Of(s_headers, Group.All.SelectMany(Lines))}

        {findings.Caption(ComparedFigures)}
        A dash means that the library has no such mode, so its failover row applies.

        {Names.Own} on the other stores:

        {TextTable.Of(
            ["measurement", .. s_otherStores.Select(s => $"{s}:")], s_otherStoreMeasurements.Select(OnOtherStores))}

        {findings.Caption(OtherStoreFigures)}

        The SQL store on MariaDB, and the Azure Blob store on Azurite, which is an emulator:

        {TextTable.Of(["measurement", $"{Names.Own}:", $"{Names.GetLock}:"], Target.All.Select(OnRecordStore))}

        {findings.Caption(Target.All.Select(target => Names.Of(target.Store, Names.Own, target.Measurement)))}

        Reading `IsLeader` takes {Cell(findings.Find(Names.IsLeader))} on every store.
        """;

    /// <summary>
    /// The lines of a Markdown table that explains each measurement in which another library has a lower median.
    /// Measurements with the same explanation share a line. Empty if there is no such measurement.
    /// </summary>
    public IEnumerable<string> Disadvantages
    {
        get
        {
            var lines = (
                from comparison in Group.All
                from row in comparison.Rows
                let own = Find(comparison.Store, Names.Own, row.What)?.Median
                where comparison.Others.Any(o => Find(comparison.Store, o, row.What)?.Median < own)
                group (comparison.Store, row.What) by row.Why into same
                let stores = same.Distinct().GroupBy(r => r.Store, r => r.What)
                select $"| {string.Join("; ", stores.Select(s => $"{s.Key}: {string.Join(", ", s)}"))} | {same.Key} |")
                .ToList();
            return lines.Count == 0 ? [] : ["| rows | reason |", "|---|---|", .. lines];
        }
    }

    private IEnumerable<string[]> Lines(Group comparison)
    {
        yield return PadRow([$"**{comparison.Title}**", string.Empty, .. comparison.Others.Select(o => $"**{o}**")]);
        foreach (var (measurement, explanation) in comparison.Rows)
            yield return PadRow(
            [
                TitleOf(comparison, measurement),
                Cell(Find(comparison.Store, Names.Own, measurement)),
                .. comparison.Others.Select(o =>
                    explanation is null ? "–" : Cell(Find(comparison.Store, o, measurement))),
            ]);
    }

    /// <summary>Beside the row for the same machine, a plain "failover" would suggest a second machine.</summary>
    private static string TitleOf(Group comparison, string measurement)
    {
        var hasSameMachineRow = comparison.Rows.Any(row => row.What == Names.KilledOnSameMachine);
        return measurement == Names.Killed && hasSameMachineRow ? "failover, as if on another machine" : measurement;
    }

    private string[] OnOtherStores(string measurement) =>
        [measurement, .. s_otherStores.Select(store => Cell(Find(store, Names.Own, measurement)))];

    private string[] OnRecordStore(Target target)
    {
        var (own, bare) =
            (Find(target.Store, Names.Own, target.Measurement), Find(target.Store, Names.GetLock, target.Measurement));
        return
        [
            target.Title,
            own is null ? Cell(own) : Cell(target.GetValue(own), own.Unit),
            bare is null ? string.Empty : Cell(target.GetValue(bare), bare.Unit),
        ];
    }

    private Row? Find(string store, string library, string measurement) =>
        findings.Find(Names.Of(store, library, measurement));

    private static string[] PadRow(string[] cells) =>
        [.. cells, .. Enumerable.Repeat(string.Empty, s_headers.Length - cells.Length)];

    public static string Cell(Row? row) => row is null ? "not measured" : Cell(row.Median, row.Unit);

    public static string Cell(double value, string unit) =>
        unit == "ms" && value >= 1000 ? $"{Numbers.Text(value / 1000)} s" : $"{Numbers.Text(value)} {unit}".TrimEnd();
}
