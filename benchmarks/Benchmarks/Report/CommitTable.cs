using AspireElection.Benchmarks.Parts;

namespace AspireElection.Benchmarks.Report;

/// <summary>Copies the latest results into <c>committed.json</c> and regenerates the benchmark pages.</summary>
internal static class CommitTable
{
    /// <param name="remeasuredParts">The benchmark parts to take from the last run that used <c>--only</c>.</param>
    public static int Copy(IReadOnlyList<string> remeasuredParts)
    {
        var (previous, quick) =
            (Committed.Read(Folders.CommittedFile), Committed.ReadFile<QuickHistory>($"{Folders.Quick}.json"));
        var full = Committed.ReadFile<Findings>($"{Folders.Full}.json");
        // Copying a full run again would discard the parts that were committed after it.
        if (full is null || full.Began <= previous.Full?.Began)
            full = previous.Full;
        if (remeasuredParts.Count > 0)
        {
            var partial = Committed.ReadFile<Findings>($"{Folders.Partial}.json")
                ?? throw new FormatException(
                    $"--only: no partial run was found; first run ./run bench --only {remeasuredParts[0]}");
            full = full?.With(partial, remeasuredParts) ?? partial;
        }

        if (full is null && quick is null)
            throw new FormatException("No results were found: first run ./run bench and ./run bench --quick");

        // Drop the results of benchmark parts that no longer exist.
        full = full is null
            ? null
            : full with { Rows = [.. full.Rows.Where(r => Catalog.All.Any(p => p.Name == r.Part))] };
        var committed = Committed.From(full, quick, previous);
        Committed.WriteFile(Folders.CommittedFile, committed);
        if (committed.Full is { } copied)
        {
            File.WriteAllText(Folders.CommittedPage, FiguresPage.Text(copied));
            File.WriteAllText(Folders.CommittedMethodPage, MethodPage.Text(copied));
        }

        Console.WriteLine(
            full is null
                ? "No full run was found; the table is unchanged"
                : $"Full run of {full.Began:u}, commit {full.Machine.Commit}");
        foreach (var run in full?.PartRuns ?? [])
            Console.WriteLine($"Part {run.Part} of {run.Began:u}, commit {run.Machine.Commit}");
        Console.WriteLine(
            quick is null
                ? "No quick run was found; the ratios are unchanged"
                : $"{quick.Ratios.Count} quick runs, the last at {quick.Last.Began:u}, commit {quick.Commit}");
        return 0;
    }
}
