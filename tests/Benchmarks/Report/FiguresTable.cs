namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the medians of a run as tables that compare this library with the others.</summary>
internal sealed class FiguresTable(Dictionary<string, Row> rows)
{
    private static readonly string[] s_heads = ["measurement", $"{Names.Own}:", "others:", ":"];
    private static readonly string[] s_otherStores = [Names.Etcd, Names.Quorum, Names.Files];
    private static readonly string[] s_ofOtherStores = [Names.Resigned, Names.Killed, Names.IdleProcessor(Role.Follower), Names.WakeUps(Role.Follower)];

    public static FiguresTable Of(Findings findings) => new(findings.Rows.DistinctBy(r => r.Figure).ToDictionary(r => r.Figure));

    public string Text => $"""
        {TextTable.Of(s_heads, Group.All.SelectMany(Lines))}

        A dash means that the library has no such mode, so its failover row applies.

        {Names.Own} on the other stores:

        {TextTable.Of(["measurement", .. s_otherStores.Select(s => $"{s}:")], s_ofOtherStores.Select(OnOtherStores))}

        Reading `IsLeader` takes {Cell(rows.GetValueOrDefault(Names.IsLeader))} on every store.
        """;

    /// <summary>
    /// The lines of a Markdown table that explains each row in which another library has a lower median. Rows with the
    /// same explanation share a line. Empty if there is no such row.
    /// </summary>
    public IEnumerable<string> Better
    {
        get
        {
            var lines = (
                from place in Group.All
                from row in place.Rows
                let own = Find(place.Store, Names.Own, row.What)?.Median
                where place.Others.Any(o => Find(place.Store, o, row.What)?.Median < own)
                group (place.Store, row.What) by row.Why into same
                let stores = same.Distinct().GroupBy(r => r.Store, r => r.What)
                select $"| {string.Join("; ", stores.Select(s => $"{s.Key}: {string.Join(", ", s)}"))} | {same.Key} |")
                .ToList();
            return lines.Count == 0 ? [] : ["| rows | reason |", "|---|---|", .. lines];
        }
    }

    private IEnumerable<string[]> Lines(Group place)
    {
        yield return Full([$"**{place.Title}**", string.Empty, .. place.Others.Select(o => $"**{o}**")]);
        foreach (var (what, why) in place.Rows)
            yield return Full([what, Cell(Find(place.Store, Names.Own, what)), .. place.Others.Select(o => why is null ? "–" : Cell(Find(place.Store, o, what)))]);
    }

    private string[] OnOtherStores(string what) => [what, .. s_otherStores.Select(store => Cell(Find(store, Names.Own, what)))];

    private Row? Find(string store, string who, string what) => rows.GetValueOrDefault(Names.Of(store, who, what));

    private static string[] Full(string[] cells) => [.. cells, .. Enumerable.Repeat(string.Empty, s_heads.Length - cells.Length)];

    private static string Cell(Row? row) => row switch
    {
        null => "not measured",
        { Unit: "ms", Median: >= 1000 } => $"{Numbers.Text(row.Median / 1000)} s",
        _ => $"{Numbers.Text(row.Median)} {row.Unit}".TrimEnd(),
    };
}
