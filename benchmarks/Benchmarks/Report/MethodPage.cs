using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>Generates <c>benchmarks/README.md</c>, which describes the method and each library's settings.</summary>
internal static class MethodPage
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
            "[backs off](../docs/reference/jobs.md#backoff) from its third crash in a row."),
    ];

    public static string Text(Findings findings) => string.Create(CultureInfo.InvariantCulture, $"""
        # How the benchmarks are measured

        [Benchmarks](../docs/reference/benchmarks.md) has the results and the machine. Both pages are generated
        by [`Benchmarks/Report`](Benchmarks/Report), so edit their text there.

        ## Run the benchmarks

        `./run bench` takes about {findings.Seconds / 60:0} minutes, and `--only PART` selects a part.
        `--quick` takes under two minutes, and fails on a regression. `--commit-table` regenerates both pages.
        To update one part, run `./run bench --only PART`, and then `./run bench --commit-table --only PART`.
        The Kubernetes rows need `kube-apiserver`, from `PATH` or fetched from conda-forge.

        ## Handover, failover and idle cost

        - **Handover** is the time from a leader's resignation until the next leader starts. An {Names.Own}
          follower polls on MariaDB and Azurite, and is notified on the other stores. The other libraries wait
          inside the server for a PostgreSQL lock, and otherwise poll.
        - **Failover** is the time from a SIGKILL of the leader's process until the next leader starts.
          Followers behave as if that process ran on another machine, except in the row for the same machine
          and with the file store. The row for 2,000 elections uses failover on disconnect, which has
          [costs and a weaker guarantee](../docs/reference/guarantees.md#failover-on-disconnect).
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

        ## An idle worker

        {IdleWorkersTable.Method}

        ## A start with migrations

        {MigrationsTable.Method}

        ## A start with many tenants

        {TenantsTable.Method}

        ## Catching up after an outage

        {CatchUpTable.Method}

        ## A warm cache

        {CacheTable.Method}

        ## Busy jobs

        {BusyJobsTable.Method}

        ## Partitions

        {PartitionTables.Method}

        ## The first start

        {FirstStartTable.Method}

        """).ReplaceLineEndings("\n");
}
