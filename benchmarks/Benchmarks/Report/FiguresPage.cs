using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>Generates <c>docs/reference/benchmarks.md</c>, which compares this library with the alternatives.</summary>
internal static class FiguresPage
{
    public static string Text(Findings findings)
    {
        var (machine, table) = (findings.Machine, new FiguresTable(findings));
        var gaps = findings.NotMeasured
            .Where(n => !n.Why.StartsWith(PartitionNames.NotReached, StringComparison.Ordinal))
            .Select(n => $"\nNot measured: {n.Name} ({n.Why}).\n").Distinct()
            .Concat(findings.Rows.Where(r => r.Failed > 0).Select(
                r => $"\n\"{r.Figure}\": {r.Failed} of {r.Failed + r.Rounds} rounds failed and are excluded.\n"));
        var cache = new CacheTable(findings).Section;
        var partRuns = findings.PartRuns.GroupBy(run => run.Began).Select(parts => Describe([.. parts], machine));
        var firstStart = new FirstStartTable(findings).Section;
        var page = string.Create(CultureInfo.InvariantCulture, $"""
            # Benchmarks

            This page compares failover times and steady-state costs with other libraries on the same servers.
            Figures are medians unless stated otherwise. [Environment](#environment) names the measured commit.
            `benchmarks/Benchmarks/committed.json` has the number of rounds and the spread.

            A *handover* follows a resignation, and a *failover* a SIGKILL of the leader. All processes ran on one
            machine, but the leader crashes [as if on another machine](guarantees.md#failover-on-process-exit):
            followers do not watch its process. They do so only with the file store, and in the row "failover on
            the same machine".

            The lease duration is 10 s, and CPU time is in percent of one core. [The method](../../benchmarks/README.md)
            has each library's settings, and explains how to repeat a measurement with `./run bench`.

            {table.Text}
            {string.Concat(gaps)}
            ## Where other libraries are better

            {string.Join('\n', table.Disadvantages.DefaultIfEmpty("No other library is better in any row."))}

            {new IdleWorkersTable(findings).Section}

            {new MigrationsTable(findings).Section}

            {new TenantsTable(findings).Section}{new CatchUpTable(findings).Section}

            {cache}{new BusyJobsTable(findings).Section}{new PartitionTables(findings).Section}{firstStart}

            ## Environment

            All libraries ran as real processes against the same servers, on one machine.

            - **Full run:** {findings.Began:yyyy-MM-dd}, commit {machine.Commit}.
            - **Machine:** {Describe(machine)}.
            - **Load average:** {machine.LoadBefore:0.0} just after the build, {machine.LoadAfter:0.0} at the end.
            - **Versions:** {string.Join(", ", machine.Servers.Select(s => $"{s.Key} {s.Value}"))}.
            {string.Concat(partRuns)}
            """).ReplaceLineEndings("\n");

        // The last section names the commit of the full run, so only a table from another commit needs its caption.
        var rowsOfFullRun = findings.Rows.Where(row => findings.PartRuns.All(run => run.Part != row.Part));
        var caption = findings.Caption(rowsOfFullRun.Select(row => row.Figure));
        return page.Replace($"{caption}\n\n", "", StringComparison.Ordinal)
            .Replace($"{caption}\n", "", StringComparison.Ordinal);
    }

    private static string Describe(Machine machine) => string.Create(
        CultureInfo.InvariantCulture,
        $"{machine.Cores} cores, {machine.Memory:0} GB, {machine.System}, .NET {machine.DotNet}");

    private static string Describe(IReadOnlyList<PartRun> parts, Machine fullRun)
    {
        var run = parts[0];
        var names = string.Join(", ", parts.Select(part => $"`{part.Part}`"));
        var machine = run.Machine;
        var otherVersions = machine.Servers.Except(fullRun.Servers).Select(s => $", {s.Key} {s.Value}");
        return string.Create(CultureInfo.InvariantCulture, $"""
            - **Separate run of {names}:** {run.Began:yyyy-MM-dd}, commit {machine.Commit}.
              {Describe(machine)}{string.Concat(otherVersions)}.
              The load average was {machine.LoadBefore:0.0} at the start, and {machine.LoadAfter:0.0} at the end.

            """);
    }
}
