using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Parts;
using static AspireElection.Benchmarks.Report.PartitionNames;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the figures of partitioned services, and describes how they were measured.</summary>
internal sealed class PartitionTables(Findings findings)
{
    private const string Method = """
        - A **gap** is the time from the stop of a partition's instance, or from the SIGKILL, until the next instance
          starts. Both are read from the machine's monotonic clock. A **move** is the start of an instance.
          **Relative moves** are divided by the fewest possible.
          An **overlap** is a start while another instance of that partition runs.
        - A **join** is timed from the start of the fourth process, and includes the settling time.
        - In the **rolling update**, an old node stops as soon as the host of its replacement has started.
        - The node that **stops or crashes** is the leader, or with DistributedLock the node with the most locks.
          `FailoverOnProcessExit` is off, as if each node had a separate machine. PostgreSQL still sees the
          connections close.
        - The **plain election** runs in the same processes. Its leader is killed just after a renewal, because the
          longest gap of many partitions is also that of the lease that was renewed last.
        - **CPU time** and **memory** are those of the most expensive node, with default options, and exclude the
          server. CPU time is the median of three lease durations after 90 s. At a store's limit it is one lease
          duration after 8 s. Both include background JIT compilation, which is expensive in the first
          minute, and the spinning of idle thread pool threads. Memory is the whole live heap.
        - The **3 idle nodes** are hosts in one process, with an hourly job per tenant. A proxy counts bytes in both
          directions, and Redis commands, for one minute after 45 s. PostgreSQL's requests are its transactions,
          excluding the empty one that [a waiting follower](stores/postgres.md) runs every 400 ms.
        - The **40 nodes** are hosts in one process, each with a separate client. They share the machine with the
          server, and a heap with a generation 0 budget of 512 MB.
        - **DistributedLock** has one lock per partition, which a node keeps until it stops. On Redis, a node waits for
          each lock, with a 10 s expiry. On PostgreSQL, it tries each lock once per second, because every waiting
          lock would need a connection. It does not monitor its locks.
        - **Wolverine** has one agent per partition, assigned by `DistributeEvenly`. It uses its defaults and the TCP
          keepalives that its PostgreSQL guide recommends. **Tuned**, it checks health and assignments every second,
          like a sample in its documentation, and a node is stale after 10 s instead of 60 s. The two run
          concurrently. Both send commands through PostgreSQL; its documentation expects a broker to be faster.
        """;

    private const string RecoveryMethod = """
        - **Recovery** starts when four nodes resume after a freeze of 12 s, in which all leases have expired.
          Instances that stop again include the moves that even out the counts afterwards.

        """;

    private static readonly string[] s_rows =
    [
        JoinTime, Busiest, JoinGap, StopGap, CrashGap, PlainGap, JoinMoves, StopMoves, CrashMoves, UpdateMoves,
        UpdateGap, IdleCpu, Memory, Overlaps,
    ];

    private static readonly string[] s_limitStores =
        [Names.Redis, Names.Postgres, Names.MariaDb, Names.Sqlite, Names.Files];

    private static readonly string[] s_limitRows = [Limit, StartTime, StopGap, IdleCpu, IdleMoves, Overlaps];

    /// <summary>The tables for which the run has figures, or an empty string.</summary>
    public string Tables => string.Join("\n\n", ((string?[])
    [
        Compare(Names.Redis, NodeKind.Own, NodeKind.Locks),
        Compare(Names.Postgres, NodeKind.Own, NodeKind.Locks, NodeKind.Wolverine, NodeKind.TunedWolverine),
        CompareCounts(),
        ListLimits(),
        List("3 idle nodes", PartitionTraffic.Subjects, [Requests, Traffic]),
        List("SQL store", PartitionScale.SqlSubjects, [IdleCpu, Memory, IdleOverlaps]),
        List(
            "40 nodes",
            PartitionScale.NodeSubjects,
            [EvenTime, IdleMoves, StopMoves, JoinMoves, Connections, Overlaps]),
        // An overlap is reported even if the nodes did not recover.
        HasRecovered || Cell(Recovery.Subject, RecoveryOverlaps) != "0"
            ? List("beside 60 busy processes", [Recovery.Subject], [RecoveryTime, RecoveryStops, RecoveryOverlaps])
            : null,
    ]).OfType<string>());

    /// <summary>The section of the benchmark page followed by a blank line, or an empty string.</summary>
    public string Section => Tables is { Length: > 0 } tables
        ? "## Partitions\n\nEach figure is from one round with four nodes. The last " +
            $"{(HasRecovered ? "three" : "two")} tables have the worst of three rounds.\n\n{tables}\n\n" +
            $"{UnsettledRounds}{Method}\n{(HasRecovered ? RecoveryMethod : "")}\n"
        : string.Empty;

    private bool HasRecovered => Find(Recovery.Subject, RecoveryTime) is not null;

    private string UnsettledRounds => string.Concat(
        from subject in PartitionScale.SqlSubjects.Concat(PartitionScale.NodeSubjects).Append(Recovery.Subject)
        let rounds = CountUnsettled(findings, subject.FigureName(Remaining))
        where rounds > 0
        select $"{DescribeUnsettled(subject, rounds)}\n\n");

    /// <summary>Returns in how many rounds the nodes did not settle, so that the named figures are missing.</summary>
    public static int CountUnsettled(Findings findings, string name) => findings.Broken.Count(error =>
        error.Contains(name, StringComparison.Ordinal) && error.Contains(Unsettled, StringComparison.Ordinal));

    private string DescribeUnsettled(Subject subject, int rounds)
    {
        var partitions = $"{Numbers.Text(subject.Count)} partitions on {subject.Store}";
        var limit = $"{Numbers.Text(subject.Timeout.TotalSeconds)} s";
        if (subject != Recovery.Subject || HasRecovered)
        {
            return $"In {rounds} of the rounds with {partitions}, the nodes did not settle within {limit}, so that " +
                "round's remaining figures are missing.";
        }

        var overlaps = Cell(subject, RecoveryOverlaps) == "0" ? ", although no partition had two owners" : "";
        return "**Nodes without spare CPU time may not recover from an outage:** after a freeze of 12 s, four nodes " +
            $"with {partitions}, beside 60 busy processes, did not get all partitions running again within {limit} " +
            $"in any of three rounds{overlaps}.";
    }

    private string? Compare(string store, params NodeKind[] kinds)
    {
        var subjects = kinds.Select(kind => new Subject(store, kind, Subject.Few)).ToList();
        return !subjects.Any(HasFigures) ? null : TextTable.Of(
            [$"{Subject.Few} partitions on {store}", .. subjects.Select(s => $"{s.Library}:")],
            s_rows.Select(row => (string[])[row, .. subjects.Select(s => Cell(s, row))]));
    }

    private string? CompareCounts()
    {
        var subjects = Subject.OnBothStores(NodeKind.Own, Subject.Many);
        return !subjects.Any(HasFigures) ? null : TextTable.Of(
            [$"{Numbers.Text(Subject.Many)} partitions", .. subjects.Select(s => $"{s.Store}:")],
            s_rows.Select(row => (string[])[row, .. subjects.Select(s => Cell(s, row))]));
    }

    private string? ListLimits()
    {
        var subjects = s_limitStores.Select(store => new Subject(store, NodeKind.Own, 0) { IsLimit = true }).ToList();
        return !subjects.Any(HasFigures) ? null : TextTable.Of(
            ["at each store's limit", .. subjects.Select(s => $"{s.Store}:")],
            s_limitRows.Select(row => (string[])[row, .. subjects.Select(s => Cell(s, row))]));
    }

    private string? List(string title, Subject[] subjects, string[] rows) =>
        subjects.All(subject => rows.All(row => Find(subject, row) is null)) ? null : TextTable.Of(
            [title, "partitions:", .. rows.Select(row => $"{row}:")],
            subjects.Select(s => (string[])
            [
                s.IsOwn ? s.Store : $"{s.Library} on {s.Store}",
                Numbers.Text(s.Count),
                .. rows.Select(row => Cell(s, row)),
            ]));

    private bool HasFigures(Subject subject) => s_rows.Any(row => Find(subject, row) is not null);

    private Row? Find(Subject subject, string measurement) =>
        findings.Rows.FirstOrDefault(row => row.Figure == subject.FigureName(measurement));

    private string Cell(Subject subject, string measurement) =>
        Find(subject, measurement) is { } row
            ? FiguresTable.Cell(row.Worst, row.Unit)
            : findings.NotMeasured.FirstOrDefault(n => n.Name == subject.FigureName(measurement))?.Why.Split(';')[0]
                ?? "–";
}
