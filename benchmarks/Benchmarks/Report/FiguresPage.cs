using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>Generates <c>docs/reference/benchmarks.md</c>, which compares this library with the alternatives.</summary>
internal static class FiguresPage
{
    private static readonly (string Library, string Settings)[] s_settings =
    [
        (Names.Lock, "Defaults. On Redis, a waiter polls after up to 0.8 s; a shorter `BusyWaitSleepTime` is faster " +
            "but costs more requests."),
        (
            Names.MonitoredLock,
            "A leader needs this token to learn that it has lost the lock. The token keeps the session " +
                "busy, so PostgreSQL is set to check the client every " +
                "100 ms (`client_connection_check_interval`, off " +
                "by default)."),
        (Names.RedLock, "Retries every second, in addition to its internal retries. Its renewals block threads, so " +
            "the thread pool may grow immediately (`SetMinThreads`)."),
        (Names.Quartz, "Clustered on PostgreSQL. It checks in every second instead of every 7.5 s, and a node " +
            "counts as dead 10 s after its last check-in. The job requests recovery, a shutdown releases it, and " +
            "an idle scheduler polls every second instead of every 30 s."),
        (Names.Hangfire, "On PostgreSQL, with a sliding invisibility timeout of 10 s instead of 30 minutes. It " +
            "polls every second instead of every 15 s, also listens for work (`EnableLongPolling`), and stops a " +
            "job immediately instead of after 0.5 s."),
        (Names.LeaderElector, "`LeaderElector` renews and retries every 2 s (AspireElection renews every 3.3 s), " +
            "and steps down after 7.5 s without a renewal. It does not release its Lease. The comparison uses 20 " +
            "elections, because 1,000 would keep the API server busy."),
        (Names.BareLock, "`pg_advisory_lock` in one open Npgsql session. It is the only comparison for 2,000 " +
            "elections, because DistributedLock needs one connection per lock that it waits for."),
        (Names.GetLock, "`GET_LOCK` in one open MySqlConnector session. It waits inside the server and has no " +
            "fencing token. The server frees it when the connection closes, which a SIGKILL causes but a lost " +
            "machine does not. The SQL store keeps no session, so it polls, and always waits for the lease."),
        (Names.Own, "A `Candidate` with a callback. A PostgreSQL session always warms up its own statements."),
        ("AspireElection job", "Runs in a host with default options, which include `WarmUp`. It is " +
            "due every second, whereas theirs run once. Each failover uses a new election, because a job " +
            "[backs off](jobs.md#backoff) from its third crash in a row."),
    ];

    public static string Text(Findings findings)
    {
        var (machine, table) = (findings.Machine, new FiguresTable(findings));
        var gaps = findings.NotMeasured
            .Where(n => !n.Why.StartsWith(PartitionNames.NotReached, StringComparison.Ordinal))
            .Select(n => $"\nNot measured: {n.Name} ({n.Why}).\n").Distinct()
            .Concat(findings.Rows.Where(r => r.Failed > 0).Select(
                r => $"\n\"{r.Figure}\": {r.Failed} of {r.Failed + r.Rounds} rounds failed and are excluded.\n"));
        var cache = new CacheTable(findings).Section;
        var partRuns = findings.PartRuns.Select(run => Describe(run, machine));
        var firstStart = new FirstStartTable(findings).Section;
        return string.Create(CultureInfo.InvariantCulture, $"""
            # Benchmarks

            This page compares failover times and steady-state costs with other libraries on the same servers.
            Figures are medians unless stated otherwise, and each table names the commit of [its run](#environment).
            `benchmarks/Benchmarks/committed.json` has the number of rounds and the spread.

            {table.Text}
            {string.Concat(gaps)}
            ## Where other libraries are better

            {string.Join('\n', table.Disadvantages.DefaultIfEmpty("No other library is better in any row."))}

            {new IdleWorkersTable(findings).Section}

            {cache}{new BusyJobsTable(findings).Section}{new PartitionTables(findings).Section}{firstStart}

            ## Method

            - **Handover** is the time from a leader's resignation until the next leader starts. The other
              libraries poll, except with a PostgreSQL lock; an {Names.Own} follower is notified, except on
              MariaDB and Azurite, where it polls.
            - **Failover** is the time from a SIGKILL of the leader's process until the next leader starts.
              Followers behave as if that process ran on another machine, except in the row for the same machine
              and with the file store. PostgreSQL sees the connection close; if a whole machine is lost, it also
              has to wait for the lease to expire. Failover on disconnect has
              [costs and a weaker guarantee](guarantees.md#failover-on-disconnect).
            - **Requests** are round trips to the server, including the client library's connection maintenance.
              Kubernetes requests are counted over HTTP/1.1.
            - **Statements** are MariaDB's `Questions` counter over two lease durations, which includes what the
              driver adds. Each election has an hourly job. The nodes are hosts in one process, each with a separate
              store and connection pool.
            - **CPU time** is in percent of one core, without the server.
              It is the median of five lease durations, after at least 30 s.
            - **Memory** is the live heap after a garbage collection, minus that of a process with one election.
              Thread stacks are not counted.

            Handovers, and failovers that are detected immediately, are measured in alternating rounds, with a
            follower that has already acquired and released the lease once. The other failovers, including those
            of jobs and of 2,000 elections, use a new process. Failovers in which a library waits for a lease to
            expire, and steady-state costs, are measured concurrently. The moments of resignations and kills are
            spread evenly over the polling or renewal interval. Before a job's leader is killed, every library's
            follower has run for at least 7 s; one that has just started is slower.

            ### Library settings

            Every library that has a lease uses 10 s. Other settings are defaults or come from the library's
            documentation, and each change favors the other library.

            | library | settings |
            |---|---|
            {string.Join('\n', s_settings.Select(s => $"| {s.Library} | {s.Settings} |"))}

            ### Environment

            All libraries ran as real processes against the same servers, on one machine.

            - **Full run:** {findings.Began:yyyy-MM-dd}, commit {machine.Commit}.
            - **Machine:** {Describe(machine)}.
            - **Load average:** {machine.LoadBefore:0.0} just after the build, {machine.LoadAfter:0.0} at the end.
            - **Versions:** {string.Join(", ", machine.Servers.Select(s => $"{s.Key} {s.Value}"))}.
            {string.Concat(partRuns)}
            ## Run the benchmarks

            `./run bench` takes about {findings.Seconds / 60:0} minutes, and `--only PART` selects a part.
            `--quick` takes under two minutes, and fails on a regression. `--commit-table` regenerates this page.
            To update one part, run `./run bench --only PART`, and then `./run bench --commit-table --only PART`.
            The Kubernetes rows need `kube-apiserver`, from `PATH` or fetched from conda-forge.

            """).ReplaceLineEndings("\n");
    }

    private static string Describe(Machine machine) => string.Create(
        CultureInfo.InvariantCulture,
        $"{machine.Cores} cores, {machine.Memory:0} GB, {machine.System}, .NET {machine.DotNet}");

    private static string Describe(PartRun run, Machine fullRun)
    {
        var machine = run.Machine;
        var otherVersions = machine.Servers.Except(fullRun.Servers).Select(s => $", {s.Key} {s.Value}");
        return string.Create(CultureInfo.InvariantCulture, $"""
            - **Separate run of `{run.Part}`:** {run.Began:yyyy-MM-dd}, commit {machine.Commit}.
              {Describe(machine)}{string.Concat(otherVersions)}.
              The load average was {machine.LoadBefore:0.0} at the start, and {machine.LoadAfter:0.0} at the end.

            """);
    }
}
