using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks;

/// <summary>The settings and the accumulated results of one benchmark run.</summary>
internal sealed class Run(bool quick, int rounds, Servers servers, CancellationToken stop = default)
{
    private readonly Lock _gate = new();
    private readonly List<Figure> _figures = [];
    private readonly List<NotMeasured> _notMeasured = [];
    private readonly List<string> _failures = [];
    private readonly List<string> _warnings = [];
    private string _part = string.Empty;

    /// <summary>
    /// Whether this is a quick benchmark run: under two minutes, with fewer rounds and only the figures that have a
    /// baseline.
    /// </summary>
    public bool Quick { get; } = quick;

    /// <summary>The maximum number of rounds per measurement.</summary>
    public int Rounds { get; } = rounds;

    /// <summary>The servers that all benchmark parts share. Each server starts on first use.</summary>
    public Servers Servers { get; } = servers;

    /// <summary>Canceled by Ctrl+C. The running benchmark part must then stop what it started and throw.</summary>
    public CancellationToken Stop { get; } = stop;

    public IReadOnlyList<Figure> Figures => _figures;

    public IReadOnlyList<NotMeasured> NotMeasured => _notMeasured;

    /// <summary>
    /// The invariant violations and failed benchmark parts. Any of them makes the benchmark exit with code 1.
    /// </summary>
    public IReadOnlyList<string> Failures => _failures;

    /// <summary>The warnings, such as failed benchmark rounds.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Attributes all subsequent results to the given benchmark part.</summary>
    public void StartPart(string part) => _part = part;

    public void Add(Figure figure)
    {
        if (figure.Values.Count == 0)
        {
            ReportNotMeasured(figure.Name, figure.Failed == 0 ? "no rounds ran" : $"all {figure.Failed} rounds failed");
            return;
        }

        lock (_gate)
        {
            // A benchmark part that is retried after a failure replaces its earlier figures.
            _figures.RemoveAll(f => f.Name == figure.Name);
            _figures.Add(figure with { Part = _part });
        }
    }

    /// <summary>
    /// Runs a measurement and records its failure, so that the other measurements still produce figures.
    /// </summary>
    public async Task TryAsync(string name, Func<Task> measure)
    {
        try
        {
            await measure();
        }
        catch (Exception exception) when (!Stop.IsCancellationRequested)
        {
            ReportNotMeasured(name, "the measurement failed");
            ReportFailure($"{name}: {exception.Message}");
        }
    }

    /// <summary>Records that a figure or library cannot be measured on this machine, and why.</summary>
    public void ReportNotMeasured(string name, string reason)
    {
        lock (_gate)
            _notMeasured.Add(new NotMeasured(_part, name, reason));
    }

    /// <summary>
    /// Records a problem that fails the benchmark run, such as two leaders or a measurement that did not complete.
    /// </summary>
    public void ReportFailure(string message)
    {
        lock (_gate)
            _failures.Add($"{_part}: {message}");
        Progress.WriteLine($"FAILED: {_part}: {message}");
    }

    /// <summary>Records a problem that does not fail the benchmark run, such as a failed round.</summary>
    public void ReportWarning(string message)
    {
        lock (_gate)
            _warnings.Add($"{_part}: {message}");
        Progress.WriteLine($"{_part}: {message}");
    }
}
