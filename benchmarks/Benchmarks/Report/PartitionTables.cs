using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Parts;
using static AspireElection.Benchmarks.Report.PartitionNames;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the figures of partitioned services, and describes how they were measured.</summary>
internal sealed class PartitionTables(Findings findings)
{
    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public const string Method = """
        - A **gap** is the time from the stop of a partition's instance, or from the SIGKILL, until the next instance
          starts. Both are read from the machine's monotonic clock. A **move** is the start of an instance.
          **Relative moves** are divided by the fewest possible.
          An **overlap** is a start while another instance of that partition runs.
        - A **join** is timed from the start of the fourth process, and includes the settling time.
        - In the **rolling update**, an old node stops as soon as the host of its replacement has started.
        - The node that **stops or crashes** is the leader, or with DistributedLock the node with the most locks.
          `FailoverOnProcessExit` is off, as if each node had a separate machine.
        - The **plain election** runs in the same processes. Its leader is killed just after a renewal, because the
          longest gap of many partitions is also that of the lease that was renewed last.
        - **CPU time** and **memory** are those of the most expensive node, with default options, and exclude the
          server. CPU time is the median of three lease durations after 90 s. It includes background JIT compilation
          and the spinning of idle thread pool threads. Memory is the whole live heap.
        - The **3 idle nodes** are hosts in one process, with an hourly job per tenant. A proxy counts bytes in both
          directions, and Redis commands, for one minute after 45 s. PostgreSQL's requests are its transactions,
          excluding the empty one that [a waiting follower](../docs/reference/stores/postgres.md) runs every 400 ms.
        - **DistributedLock** has one lock per partition, which a node keeps until it stops. On Redis, a node waits for
          each lock, with a 10 s expiry. On PostgreSQL, it tries each lock once per second, because every waiting
          lock would need a connection. It does not monitor its locks.
        - **Wolverine** has one agent per partition, assigned by `DistributeEvenly`. It uses its defaults and the TCP
          keepalives that its PostgreSQL guide recommends. **Tuned**, it checks health and assignments every second,
          like a sample in its documentation, and a node is stale after 10 s instead of 60 s. The two run
          concurrently. Both send commands through PostgreSQL; its documentation expects a broker to be faster.
        """;

    private const string Legend = """
        A *gap* is the time for which a partition runs on no node, and *relative moves* are divided by the fewest
        possible. See [the method and each library's settings](../../benchmarks/README.md#partitions).
        """;

    private static readonly string[] s_rows =
    [
        JoinTime, Busiest, JoinGap, StopGap, CrashGap, PlainGap, JoinMoves, StopMoves, CrashMoves, UpdateMoves,
        UpdateGap, IdleCpu, Memory, Overlaps,
    ];

    private static readonly string[] s_limitStores =
        [Names.Redis, Names.Postgres, Names.MariaDb, Names.Sqlite, Names.Files];

    private static readonly string[] s_limitRows = [Limit, StartTime, StopGap, IdleCpu, Memory, IdleMoves, Overlaps];

    /// <summary>The tables for which the run has figures, or an empty string.</summary>
    public string Tables => string.Join("\n\n", ((string?[])
    [
        Compare(Names.Redis, NodeKind.Own, NodeKind.Locks),
        Compare(Names.Postgres, NodeKind.Own, NodeKind.Locks, NodeKind.Wolverine, NodeKind.TunedWolverine),
        ListLimits(),
        ListTraffic(),
    ]).OfType<string>());

    /// <summary>The section of the benchmark page followed by a blank line, or an empty string.</summary>
    public string Section => Tables is { Length: > 0 } tables
        ? $"## Partitions\n\nEach figure is from one round, with four nodes unless stated.\n\n{tables}\n\n{Legend}\n\n"
        : string.Empty;

    private string? Compare(string store, params NodeKind[] kinds)
    {
        var subjects = kinds.Select(kind => new Subject(store, kind, Subject.ComparedCount)).ToList();
        if (!subjects.Any(HasFigures))
            return null;

        var table = TextTable.Of(
            [$"{Subject.ComparedCount} partitions on {store}", .. subjects.Select(s => $"{s.Library}:")],
            s_rows.Select(row => (string[])[row, .. subjects.Select(s => Cell(s, row))]));
        return WithCaption(table, subjects, s_rows);
    }

    private string? ListLimits()
    {
        var subjects = s_limitStores.Select(store => new Subject(store, NodeKind.Own, 0) { IsLimit = true }).ToList();
        if (!subjects.Any(HasFigures))
            return null;

        var table = TextTable.Of(
            ["at each store's limit", .. subjects.Select(s => $"{s.Store}:")],
            s_limitRows.Select(row => (string[])[row, .. subjects.Select(s => Cell(s, row))]));
        return WithCaption(table, subjects, s_limitRows);
    }

    private string? ListTraffic()
    {
        var subjects = PartitionTraffic.Subjects;
        if (subjects.All(subject => Find(subject, Requests) is null))
            return null;

        var table = TextTable.Of(
            ["3 idle nodes", "partitions:", $"{Requests}:", $"{Traffic}:"],
            subjects.Select(s => (string[])[s.Store, Numbers.Text(s.Count), Cell(s, Requests), Cell(s, Traffic)]));
        return WithCaption(table, subjects, [Requests, Traffic]);
    }

    private string WithCaption(string table, IEnumerable<Subject> subjects, string[] measurements)
    {
        var figures = subjects.SelectMany(subject => measurements.Select(subject.FigureName));
        return $"{table}\n\n{findings.Caption(figures)}";
    }

    private bool HasFigures(Subject subject) => s_rows.Any(row => Find(subject, row) is not null);

    private Row? Find(Subject subject, string measurement) => findings.Find(subject.FigureName(measurement));

    private string Cell(Subject subject, string measurement) =>
        Find(subject, measurement) is { } row
            ? FiguresTable.Cell(row.Worst, row.Unit)
            : findings.NotMeasured.FirstOrDefault(n => n.Name == subject.FigureName(measurement))?.Why.Split(';')[0]
                ?? "–";
}
