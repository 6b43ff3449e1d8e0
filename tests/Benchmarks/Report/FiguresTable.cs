namespace AspireElection.Benchmarks.Report;

/// <summary>The medians of a run, the library's beside those of others.</summary>
internal sealed class FiguresTable(Dictionary<string, Row> rows)
{
    private static readonly string[] s_heads = ["median", $"{Names.Own}:", "others:", ":"];
    private static readonly string[] s_otherStores = [Names.Etcd, Names.Quorum, Names.Files];
    private static readonly string[] s_ofOtherStores = [Names.Resigned, Names.Killed, Names.IdleProcessor(Role.Follower), Names.WakeUps(Role.Follower)];

    public static FiguresTable Of(Findings findings) => new(findings.Rows.DistinctBy(r => r.Figure).ToDictionary(r => r.Figure));

    public string Text => $"""
        {TextTable.Of(s_heads, Group.All.SelectMany(Lines))}

        A "–": the others have no such way, and the row "leader killed" holds for them.

        The same on other stores:

        {TextTable.Of(["median", .. s_otherStores.Select(s => $"{s}:")], s_ofOtherStores.Select(OnOtherStores))}

        To ask whether one leads takes {Cell(rows.GetValueOrDefault(Names.IsLeader))}, on any store.
        """;

    /// <summary>Where another is better, and why; rows with the same reason share a line.</summary>
    public IEnumerable<string> Better =>
        from place in Group.All
        from row in place.Rows
        let ahead = place.Others.Where(o => Find(place.Store, o, row.What)?.Median < Find(place.Store, Names.Own, row.What)?.Median).ToList()
        where ahead.Count > 0
        group row.What by (place.Store, Who: string.Join("; ", ahead), row.Why) into same
        select $"- **{same.Key.Store}, {string.Join("; ", same)}** ({same.Key.Who}). {same.Key.Why}";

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
