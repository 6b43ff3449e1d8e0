using System.Diagnostics;
using System.Globalization;
using AspireElection.Benchmarks.Parts;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks;

/// <summary>Runs the benchmark parts in sequence. Earlier results are kept if a later part fails.</summary>
internal sealed class Bench(Options options, CancellationToken stop)
{
    private readonly DateTimeOffset _startedAt = DateTimeOffset.UtcNow;
    private readonly string _commit = MachineFacts.Commit();
    private readonly double _loadBefore = MachineFacts.Load();
    private readonly IReadOnlyList<IPart> _parts =
    [
        .. Catalog.All.Where(p => options.Only.Count > 0 ? options.Only.Contains(p.Name) : p.IsQuick || !options.Quick),
    ];

    public async Task<int> RunAsync()
    {
        await using var servers = new Servers();
        var run = await MeasureAsync(_parts, servers, isRetry: false);
        var findings = await CollectFindingsAsync(run, servers);
        Write(findings);
        Console.WriteLine(RunReport.Page(findings));
        if (!options.Quick && options.Only.Count == 0)
            Console.WriteLine(new FiguresTable(findings).Text);
        var cache = new CacheTable(findings);
        if (cache.HasFigures)
            Console.WriteLine($"\n{cache.Table}");
        var busyJobs = new BusyJobsTable(findings);
        if (busyJobs.HasFigures)
            Console.WriteLine($"\n{busyJobs.Table}");
        if (new PartitionTables(findings).Tables is { Length: > 0 } partitions)
            Console.WriteLine($"\n{partitions}");
        var regressions = options.Quick && !stop.IsCancellationRequested ? await CompareAsync(findings, servers) : [];
        foreach (var failure in run.Failures.Concat(regressions))
            Console.Error.WriteLine($"FAILED: {failure}");
        return run.Failures.Count + regressions.Count == 0 && !stop.IsCancellationRequested ? 0 : 1;
    }

    /// <summary>
    /// Compares the measured ratios (figure to baseline) with the committed ones. A worse ratio can be caused by a busy
    /// machine, so the benchmark part that produced it is repeated up to two more times.
    /// </summary>
    private async Task<IReadOnlyList<string>> CompareAsync(Findings findings, Servers servers)
    {
        const int maxAttempts = 3;
        var committed = Committed.Read(Folders.CommittedFile).Quick?.Ratios ?? new Dictionary<string, double>();
        if (options.Only.Count > 0)
            committed = committed.Where(c => findings.Ratios.ContainsKey(c.Key)).ToDictionary();
        var measured = new List<IReadOnlyDictionary<string, double>> { findings.Ratios };
        var compared = Comparison.Of(committed, measured);
        while (compared.Any(c => c.IsWorse) && measured.Count < maxAttempts && !stop.IsCancellationRequested)
        {
            var regressedParts = FindRegressedParts(compared, findings.Rows);
            Progress.WriteLine(
                "Measuring again, because a ratio was worse than the committed one: " +
                $"{string.Join(", ", regressedParts.Select(p => p.Name))}");
            measured.Add(
                (await CollectFindingsAsync(
                    await MeasureAsync(regressedParts, servers, isRetry: true), servers)).Ratios);
            compared = Comparison.Of(committed, measured);
        }

        Console.WriteLine($"\n{Comparison.Table(compared)}");
        return [.. compared.Where(c => c.IsWorse).Select(c => c.RegressionMessage)];
    }

    /// <summary>Returns the benchmark parts that measured a regressed figure or its baseline.</summary>
    private List<IPart> FindRegressedParts(IReadOnlyList<Comparison> compared, IReadOnlyList<Row> rows)
    {
        var regressions = rows.Where(r => compared.Any(c => c.IsWorse && c.Figure == r.Figure)).ToList();
        var names = regressions.Select(r => r.Part)
            .Concat(rows.Where(r => regressions.Any(w => w.Peer == r.Figure)).Select(r => r.Part))
            .ToHashSet();
        return [.. _parts.Where(p => names.Contains(p.Name))];
    }

    private async Task<Run> MeasureAsync(IReadOnlyList<IPart> parts, Servers servers, bool isRetry)
    {
        var run = new Run(options.Quick, options.Rounds, servers, stop);
        for (var i = 0; i < parts.Count && !stop.IsCancellationRequested; i++)
        {
            Progress.StartPart(
                parts[i].Name,
                parts[i].Estimate(run),
                parts.Skip(i + 1).Aggregate(TimeSpan.Zero, (sum, p) => sum + p.Estimate(run)));
            await MeasureAsync(parts[i], run);
            // Save the results after each benchmark part, in case a later part fails.
            if (!options.Quick && !isRetry)
                Write(await CollectFindingsAsync(run, servers));
        }

        return run;
    }

    private async Task MeasureAsync(IPart part, Run run, bool isRetry = false)
    {
        var startedAt = Stopwatch.GetTimestamp();
        run.StartPart(part.Name);
        try
        {
            await part.MeasureAsync(run);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            run.ReportNotMeasured(part.Name, "the run was canceled");
        }
        catch (Exception exception) when (options.Quick && !isRetry)
        {
            run.ReportWarning(
                $"retrying, because the first attempt failed: {exception.GetType().Name}: {exception.Message}");
            await MeasureAsync(part, run, isRetry: true);
            return;
        }
        catch (Exception exception)
        {
            run.ReportFailure($"the measurement did not complete: {exception.GetType().Name}: {exception.Message}");
        }

        Progress.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture, $"{part.Name}: {Stopwatch.GetElapsedTime(startedAt).TotalSeconds:0} s"));
    }

    private async Task<Findings> CollectFindingsAsync(Run run, Servers servers) => new(
        options.Quick,
        options.Rounds,
        _startedAt,
        Math.Round((DateTimeOffset.UtcNow - _startedAt).TotalSeconds),
        MachineFacts.Of(await servers.VersionsAsync(), _commit, _loadBefore),
        Row.Of(run.Figures),
        run.NotMeasured,
        run.Failures,
        run.Warnings);

    private void Write(Findings findings)
    {
        var path = options.Only.Count > 0 ? Folders.Partial : options.Quick ? Folders.Quick : Folders.Full;
        File.WriteAllText($"{path}.md", RunReport.Page(findings));
        if (options.Quick && options.Only.Count == 0)
            Committed.WriteFile(
                $"{path}.json",
                QuickHistory.Append(Committed.ReadFile<QuickHistory>($"{path}.json"), findings, findings.Ratios));
        else
            Committed.WriteFile($"{path}.json", findings);
    }
}
