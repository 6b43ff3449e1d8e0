using AspireElection.Benchmarks.CatchUp;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the times to catch up after an outage, and describes how they were measured.</summary>
internal sealed class CatchUpTable(Findings findings)
{
    public const int Tenants = 1_000, ManyTenants = 4_000;

    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public const string Method = """
        One process stores a cron schedule for 1,000 tenants and exits. After ten occurrences, three new processes
        start their schedulers. The time ends when PostgreSQL has all 10,000 invoices, so it includes JIT compilation
        and the distribution of the tenants. Both libraries allow 16 concurrent runs per node, and alternate in order.

        - **AspireElection** has default options, `RunEveryOccurrence`, and `CommitOnceAsync` around the `INSERT`.
          It runs the nights of one tenant in order.
        - **Quartz** is clustered, with one trigger per tenant that ignores misfires, and polls every second. Its job
          requests recovery, and is one `INSERT … ON CONFLICT DO NOTHING` into a table with a unique index.
        - **The calls** are timed on one of three idle nodes that share 4,000 tenants. `RunJobAsync` is called once.
        """;

    /// <summary>The section of the benchmark page.</summary>
    public string Section => $"""
        ## Catching up after an outage

        {TextTable.Of(["measurement", $"{Names.Own}:", $"{Names.Quartz}:"], Rows)}

        {findings.Caption([FigureOf(Names.Own)])}

        Three nodes [bill the tenants](../../benchmarks/README.md#catching-up-after-an-outage) on PostgreSQL.
        """;

    private IEnumerable<string[]> Rows =>
    [
        ["10 nights of 1,000 tenants", Cell(FigureOf(Names.Own)), Cell(FigureOf(Names.Quartz))],
        ["invoices per second", RateOf(Names.Own), RateOf(Names.Quartz)],
        .. Enum.GetValues<OperatorCall>().Select(string[] (call) =>
            [$"`{call}` with 4,000 tenants", Cell(FigureOf(call)), string.Empty]),
    ];

    public static string FigureOf(string library) => Names.Of(Names.Job, library, "catch-up of 1,000 tenants");

    public static string FigureOf(OperatorCall call) => Names.Of(Names.Job, Names.Own, $"{call} of 4,000 tenants");

    private string Cell(string figure) => FiguresTable.Cell(findings.Find(figure));

    private string RateOf(string library) =>
        Numbers.Text(Tenants * BillingPlan.Nights * 1000 / findings.Find(FigureOf(library))?.Median);
}
