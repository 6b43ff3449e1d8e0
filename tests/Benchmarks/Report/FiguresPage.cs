using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>The page <c>docs/figures.md</c>: what somebody who chooses wants to know of the library, and of what others elect with.</summary>
internal static class FiguresPage
{
    public static string Text(Findings findings)
    {
        var (machine, table) = (findings.Machine, FiguresTable.Of(findings));
        var gaps = findings.NotMeasured.Select(n => $"\nNot measured: {n.Name}, because {n.Why}.\n").Distinct()
            .Concat(findings.Rows.Where(r => r.Failed > 0).Select(r => $"\nOf \"{r.Figure}\" {r.Failed} of {r.Failed + r.Rounds} rounds failed, and are left out.\n"));
        return string.Create(CultureInfo.InvariantCulture, $"""
            # Figures

            How fast the leader changes, and what it costs, beside what others elect with on the same servers.

            {table.Text}
            {string.Concat(gaps)}
            `./run bench` makes this table on your machine, in about 20 minutes. `./run bench --commit-table` then writes this page.

            ## Where others are better
            {string.Join('\n', table.Better.DefaultIfEmpty("Nowhere in this table."))}

            ## How it was measured
            Real processes and servers on one machine: {machine.Cores} cores, {machine.Memory:0} GB, {machine.System}, .NET {machine.DotNet}{string.Concat(machine.Servers.Select(s => $", {s.Key} {s.Value}"))}; {findings.Began:yyyy-MM-dd}, commit {machine.Commit}.
            All use the same servers. Resigns, and kills that are seen at once, are measured by turns. Kills after which some wait for a lease, and costs at rest, are measured side by side.

            - **Everybody has a lease of 10 s** where there is one. All else is the default or what the documentation shows, and what is set is to the advantage of the other:
              - DistributedLock: the defaults. On Redis a waiter looks again after up to 0.8 s; less (`BusyWaitSleepTime`) is faster, and costs more requests. "{Names.ToldLock}" uses `HandleLostToken`, as a leader must that wants to know that it leads no more. Its session is then busy, and PostgreSQL looks every 100 ms whether the process is there (`client_connection_check_interval`, which is off by default).
              - RedLock.net tries again every second, with its own repeats in each try. Its renewals block threads, so the pool may grow at once (`SetMinThreads`).
              - Quartz is clustered on PostgreSQL: a sign of life every second instead of every 7.5, and a node counts as dead 10 s after its last one. The job asks for recovery, a shutdown hands it back, and an idle scheduler looks for work every second instead of every 30.
              - Hangfire runs on PostgreSQL with a sliding invisibility timeout of 10 s instead of 30 minutes, looks for work every second instead of every 15, listens for it too (`EnableLongPolling`), and stops a job at once instead of after half a second.
              - KubernetesClient: `LeaderElector`, which renews, and tries again, every 2 s (ours renews every 3.3 s) and gives up after 7.5 s without a renewal. It does not give its Lease back. It is compared with 20 elections, because 1,000 would keep the API server busy.
              - The bare advisory lock is `pg_advisory_lock` in one open session of Npgsql. It stands alone beside 2,000 elections, because DistributedLock needs a connection for each lock that it waits for.
              - {Names.Own} is a `Candidate` with a callback. The job has a host with `Rehearses` off, so that it is about as cold as the others; a session of PostgreSQL always rehearses its own statements. It is due every second, and theirs run once; one of ours that runs once would pause from its third interruption in a row. The worker is the program in `Workers`, without a collector of telemetry. The web applications have its settings of the runtime: no spinning in the thread pool, and little compiling anew.
            - **All of a row are warmed up alike.** Before a resign, and before a kill that is seen at once, the follower has had the seat and given it back. Before the other kills, those of jobs and of 2,000 elections among them, it is a new process. The moments are spread evenly over the time between two looks or renewals.
            - **A follower of {Names.Own} is told** when the leader resigns. The others look again now and then, except for a lock of PostgreSQL.
            - **`ReplacesDisconnectedAtOnce`** has its price: the first in line asks the server ten times a second, and two may lead where the server alone sees a connection closed. It helps once in a lease.
            - **Killed** is a SIGKILL of the leader's process. The others behave as if it ran on another machine, except where the row says that all are on one, and with files. PostgreSQL sees the connection close; where a whole machine is lost, the lease decides there too.
            - **Requests** are round trips to the server, with those by which the client library looks after its connection. Those to Kubernetes are counted over HTTP/1.1.
            - **Processor time** is that of the process, without the server's: the median of five leases, after half a minute or more. A **wake-up** is one of any of its threads.
            - **Memory** is the live objects of the process after a garbage collection, less those of a process with one election. Stacks of threads are not counted.

            The Kubernetes rows need `kube-apiserver`, from `PATH` or fetched from conda-forge. The rounds and the spread of each figure are in `tests/Benchmarks/committed.json`. `./run bench --only PART` measures one part, and `./run bench --quick` takes under two minutes and fails if the library has become slower.

            """).ReplaceLineEndings("\n");
    }
}
