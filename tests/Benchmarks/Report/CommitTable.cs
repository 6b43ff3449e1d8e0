using AspireElection.Benchmarks.Parts;

namespace AspireElection.Benchmarks.Report;

/// <summary>Copies what was measured into the folder that git keeps.</summary>
internal static class CommitTable
{
    /// <param name="again">Parts that are taken from the last run of single parts.</param>
    public static int Copy(IReadOnlyList<string> again)
    {
        var (before, quick) = (Committed.Read(Folders.CommittedFile), Committed.ReadFile<QuickHistory>($"{Folders.Quick}.json"));
        var full = Committed.ReadFile<Findings>($"{Folders.Full}.json") ?? before.Full;
        if (again.Count > 0)
        {
            var later = Committed.ReadFile<Findings>($"{Folders.Partial}.json")
                ?? throw new FormatException($"--only: there is no run of single parts; make one with ./run bench --only {again[0]}");
            full = full?.With(later, again) ?? later;
        }

        if (full is null && quick is null)
            throw new FormatException("There is no run to copy: make one with ./run bench, and with ./run bench --quick");

        // What is no part any more has no figures either.
        full = full is null ? null : full with { Rows = [.. full.Rows.Where(r => Catalogue.All.Any(p => p.Name == r.Part))] };
        var committed = Committed.From(full, quick, before);
        Committed.WriteFile(Folders.CommittedFile, committed);
        if (committed.Full is { } copied)
            File.WriteAllText(Folders.CommittedPage, FiguresPage.Text(copied));
        Console.WriteLine(full is null ? "No full run: its table stays as it was" : $"Full run of {full.Began:u}, commit {full.Machine.Commit}");
        Console.WriteLine(quick is null ? "No quick run: its ratios stay as they were" : $"{quick.Ratios.Count} quick runs, the last of {quick.Last.Began:u}, commit {quick.Commit}");
        return 0;
    }
}
