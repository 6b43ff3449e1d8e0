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
        and the distribution of the tenants. Each library allows 16 concurrent runs per node. Their order alternates.

        - **The job** is one `INSERT … ON CONFLICT DO NOTHING` into a table with a unique index.
        - **AspireElection** has default options and `RunEveryOccurrence`, so it runs a tenant's nights in order.
          With **`CommitOnceAsync`** around the statement, the table has no index, and the write is fenced.
        - **Quartz** is clustered, with one trigger per tenant that ignores misfires, and polls every second. Its job
          requests recovery.
        - **The calls** are timed on one of three idle nodes that share 4,000 tenants, 75 s after their start.
          `RunJobAsync` is called once.
        """;

    private static readonly string[] s_libraries = [Names.Own, Names.OwnCommitOnce, Names.Quartz];

    /// <summary>The section of the benchmark page.</summary>
    public string Section => $"""
        ## Catching up after an outage

        {TextTable.Of(["measurement", $"{Names.Own}:", "with `CommitOnceAsync`:", $"{Names.Quartz}:"], Rows)}

        {findings.Caption([FigureOf(Names.Own), FigureOf(OperatorCall.RunJobAsync)])}

        Three nodes [bill the tenants](../../benchmarks/README.md#catching-up-after-an-outage) on PostgreSQL.
        """;

    private IEnumerable<string[]> Rows =>
    [
        ["10 nights of 1,000 tenants", .. s_libraries.Select(library => Cell(FigureOf(library)))],
        ["invoices per second", .. s_libraries.Select(RateOf)],
        .. Enum.GetValues<OperatorCall>().Select(string[] (call) =>
            [$"`{call}` with 4,000 tenants", Cell(FigureOf(call)), string.Empty, string.Empty]),
    ];

    public static string FigureOf(string library) => Names.Of(Names.Job, library, "catch-up of 1,000 tenants");

    public static string FigureOf(OperatorCall call) => Names.Of(Names.Job, Names.Own, $"{call} of 4,000 tenants");

    private string Cell(string figure) => FiguresTable.Cell(findings.Find(figure));

    private string RateOf(string library) =>
        Numbers.Text(Tenants * BillingPlan.Nights * 1000 / findings.Find(FigureOf(library))?.Median);
}
