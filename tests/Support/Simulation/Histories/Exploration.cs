using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.Histories;

/// <summary>Runs many simulated fault histories, one per random seed, on the requested number of threads.</summary>
internal static class Exploration
{
    private const int MaxFailures = 8;

    /// <summary>
    /// The kinds of store that consecutive seeds rotate through. The file store is the slowest to simulate, because
    /// each file operation is a request, so it occurs less often. Record stores are explored by separate tests.
    /// </summary>
    private static readonly StoreKind[] s_kinds =
    [
        StoreKind.Lease, StoreKind.Session, StoreKind.Lease, StoreKind.Session, StoreKind.Folder,
        StoreKind.Queue,
    ];

    /// <summary>Returns the kind of store that the history with this seed simulates by default.</summary>
    public static StoreKind KindOf(ulong seed) => s_kinds[seed % (ulong)s_kinds.Length];

    /// <summary>Runs one simulated history. Returns null if no invariant was violated.</summary>
    public static Failure? Run(ulong seed, StoreKind kind, WorldMutant mutant = WorldMutant.None) =>
        new History(PlanGenerator.Generate(seed, kind, mutant)).Run();

    /// <summary>
    /// Runs the histories of consecutive seeds until the requested count, the time limit or the maximum number of
    /// failures is reached.
    /// </summary>
    public static ExplorationResult Explore(
        ulong firstSeed,
        int count,
        TimeSpan limit,
        int threads,
        StoreKind? storeKind = null,
        WorldMutant mutant = WorldMutant.None,
        int maxFailures = MaxFailures)
    {
        var result = new ExplorationResult();
        var watch = Stopwatch.StartNew();
        var next = -1;
        var running = Enumerable.Range(0, threads).Select(_ =>
        {
            var thread = new Thread(Work) { IsBackground = true, Name = "histories" };
            thread.Start();
            return thread;
        }).ToArray();
        foreach (var thread in running)
            thread.Join();
        result.Elapsed = watch.Elapsed;
        return result;

        void Work()
        {
            while (watch.Elapsed < limit && result.Failures.Count < maxFailures &&
                Interlocked.Increment(ref next) is var index && index < count)
            {
                var seed = firstSeed + (ulong)index;
                var history = new History(PlanGenerator.Generate(seed, storeKind ?? KindOf(seed), mutant));
                result.Add(history, history.Run());
            }
        }
    }
}

/// <summary>
/// The statistics and failures of a batch of simulated histories. Several threads may add to it before it is read.
/// </summary>
internal sealed class ExplorationResult
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<FaultKind, int> _faults = [];
    private readonly SortedDictionary<StoreKind, int> _stores = [];
    private readonly List<Failure> _failures = [];

    public int Histories { get; private set; }

    public long Leaderships { get; private set; }

    public long Steps { get; private set; }

    public TimeSpan Elapsed { get; set; }

    public IReadOnlyList<Failure> Failures
    {
        get
        {
            lock (_gate)
                return [.. _failures.OrderBy(f => f.Plan.Seed)];
        }
    }

    public void Add(History history, Failure? failure)
    {
        lock (_gate)
        {
            Histories++;
            Leaderships += history.Periods.Count;
            Steps += history.Steps;
            _stores[history.Plan.Kind] = _stores.GetValueOrDefault(history.Plan.Kind) + 1;
            foreach (var fault in history.Plan.Faults)
                _faults[fault.Kind] = _faults.GetValueOrDefault(fault.Kind) + 1;
            if (failure is not null)
                _failures.Add(failure);
        }
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        {Histories} histories in {Elapsed.TotalSeconds:0.0} s, {Leaderships} leaderships, {Steps} steps
        stores: {string.Join(", ", _stores.Select(s => $"{s.Key} {s.Value}"))}
        faults: {string.Join(", ", _faults.Select(f => $"{f.Key} {f.Value}"))}
        """);
}
