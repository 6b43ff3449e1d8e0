using System.Globalization;
using AspireElection.Benchmarks.Parts;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats the costs of idle workers, and describes how they were measured.</summary>
internal sealed class IdleWorkersTable(Findings findings)
{
    public const string WithoutElection = "without an election";
    public const string WithHangfire = "Hangfire on PostgreSQL";
    public const string WithBareLock = "a bare advisory lock";
    public const string StartCpu = "CPU time to start";
    public const string PrivateMemory = "private memory";
    public const string Cpu = "CPU time";
    public const string WakeUps = "wake-ups per second";
    public const string WorkingSet = "working set";

    private static readonly string[] s_measurements = [Cpu, WakeUps, WorkingSet, PrivateMemory, StartCpu];

    private static readonly string[] s_workers =
    [
        WithoutElection,
        TitleOf(Names.Redis, Role.Follower),
        TitleOf(Names.Redis, Role.Leader),
        TitleOf(Names.Postgres, Role.Follower),
        TitleOf(Names.Postgres, Role.Leader),
        WithHangfire,
        WithBareLock,
    ];

    /// <summary>The text of this part in <see cref="MethodPage"/>.</summary>
    public static string Method => string.Create(CultureInfo.InvariantCulture, $"""
        Each worker is a generic host with one hourly job, default options and the runtime's default settings, and
        exports no telemetry. It is measured after {IdleWorkers.WarmUp.TotalMinutes} minutes, because background JIT
        compilation adds to the CPU time until then. Wake-ups are counted over all threads. The working set includes
        the store's client library, the runtime's shared libraries, and garbage that has not been collected yet.

        - **Private memory** is the part of the working set that no file backs (`RssAnon` and `RssShmem`).
        - The **CPU time to start** is that of a process's first {IdleWorkers.StartTime.TotalSeconds} s, with existing
          tables and one process at a time. A leader also runs its job then, whereas Hangfire waits for the full hour.
        - **Hangfire** is one server with default settings: five workers per core, which poll every 15 s.
        - The **bare lock** is `pg_advisory_lock` in an open session, without a job.
        """);

    /// <summary>The section of the benchmark page.</summary>
    public string Section => $"""
        ## An idle worker

        {TextTable.Of(["worker", .. s_measurements.Select(m => $"{m}:")], s_workers.Select(FormatRow))}

        {findings.Caption(s_workers.Select(worker => FigureName(worker, Cpu)))}

        Each worker is [a generic host with one hourly job](../../benchmarks/README.md#an-idle-worker). A leader costs
        more than Hangfire, mainly because the JIT compiler compiles more code: it also renews a lease, watches the
        members, records its history, and prepares its handover.
        """;

    public static string TitleOf(string store, Role role) => $"{role.ToString().ToLowerInvariant()} on {store}";

    public static string FigureName(string worker, string measurement) => Names.Of("Idle worker", worker, measurement);

    private string[] FormatRow(string worker) =>
        [worker, .. s_measurements.Select(m => FiguresTable.Cell(findings.Find(FigureName(worker, m))))];
}
