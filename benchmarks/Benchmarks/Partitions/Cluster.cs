using System.Diagnostics;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>The node processes of one subject, and the figures that they produce.</summary>
internal sealed class Cluster(Run run, Subject subject, string connection) : IAsyncDisposable
{
    public const int Size = 4;

    private const int CpuSampleCount = 3;

    private static readonly TimeSpan s_readPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>Tiered compilation recompiles a method twice, each time after 30 calls of up to one a second.</summary>
    private static readonly TimeSpan s_idleWarmUp = TimeSpan.FromSeconds(90);

    private readonly string _election = $"shop-{Random.Shared.Next():x8}";
    private readonly List<NodeProcess> _started = [];
    private readonly List<NodeProcess> _live = [];
    private long _readAt;

    public Subject Subject => subject;

    public Timeline Timeline { get; } = new();

    /// <summary>The running nodes, oldest first.</summary>
    public IReadOnlyList<NodeProcess> Nodes => _live;

    /// <summary>The plain election's leader, or else the oldest of the nodes with the most partitions.</summary>
    public NodeProcess Victim =>
        _live.Find(node => node.Id == Timeline.PlainLeader) ??
        (subject.Balances ? _live[0] : _live.MaxBy(node => Timeline.CountRunningOn(node.Id))!);

    public IEnumerable<int> Counts => _live.Select(node => Timeline.CountRunningOn(node.Id));

    /// <summary>Wolverine only keeps each node within its share, rounded up, so it accepts 86, 86 and 84.</summary>
    private bool IsEven =>
        subject.IsOwn ? Counts.Max() - Counts.Min() <= 1 : (Counts.Max() - 1) * _live.Count < subject.Count;

    /// <summary>
    /// Runs a measurement on a new cluster, and then counts the overlaps. Only this library's problems fail the run.
    /// </summary>
    public static Task MeasureAsync(Run run, Subject subject, string overlaps, Func<Cluster, Task> measure) =>
        run.TryAsync(subject.FigureName(PartitionNames.Remaining), async () =>
        {
            await using var cluster = new Cluster(run, subject, await subject.CreateConnectionAsync(run.Servers));
            try
            {
                await measure(cluster);
            }
            catch (TimeoutException exception) when (!subject.IsOwn)
            {
                run.ReportNotMeasured(subject.FigureName(PartitionNames.Remaining), exception.Message);
            }
            finally
            {
                var count = cluster.Timeline.CountOverlaps(cluster._readAt);
                cluster.Add(overlaps, string.Empty, count);
                if (count > 0 && subject.IsOwn)
                    run.ReportFailure($"{subject.FigureName(overlaps)}: a partition had two running instances");
            }
        });

    public void Add(string measurement, string unit, params double[] values) =>
        run.Add(new Figure(subject.FigureName(measurement), unit, values));

    /// <summary>Starts nodes until there are the given number, and waits until they share the partitions.</summary>
    public async Task StartAsync(int size)
    {
        // The first node creates Wolverine's tables, and becomes its leader.
        if (_live.Count == 0 && !subject.IsOwn)
            await StartNodesAsync(1);
        await StartNodesAsync(size - _live.Count);
        if (!await SettleAsync(subject.Balances))
            throw new TimeoutException($"after starting {size} nodes: {DescribeTimeout()}");
    }

    /// <summary>Starts processes concurrently, and returns when their hosts have started.</summary>
    public async Task StartNodesAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _started.Add(new NodeProcess(_started.Count, subject.GetArguments(_election), connection, Timeline));
            _live.Add(_started[^1]);
        }

        await ReadAsync();
    }

    public Task StopAsync(NodeProcess node)
    {
        _live.Remove(node);
        return node.StopAsync();
    }

    public void Kill(NodeProcess node)
    {
        _live.Remove(node);
        node.Kill();
    }

    /// <summary>
    /// Waits until every partition has one instance and nothing has changed for the quiet time. If that takes too long,
    /// a compared library's measurements are reported as not reached, and this library's as a failure.
    /// </summary>
    public async Task<bool> SettleAsync(bool mustBeEven, params string[] measurements)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startedAt) < subject.Timeout + subject.QuietTime)
        {
            await Task.Delay(s_readPeriod, run.Stop);
            await ReadAsync();
            Progress.Show($"{subject.Library} on {subject.Store}, {string.Join('/', Counts)} partitions");
            if (Timeline.CountRunning() == subject.Count && (!mustBeEven || IsEven) &&
                (!subject.IsOwn || Timeline.PlainLeader is not null) &&
                Stopwatch.GetElapsedTime(Timeline.ChangedAt, _readAt) >= subject.QuietTime)
                return true;
        }

        if (subject.IsOwn && measurements.Length > 0)
            throw new TimeoutException($"{measurements[0]}: {DescribeTimeout()}");
        foreach (var measurement in measurements)
            run.ReportNotMeasured(subject.FigureName(measurement), DescribeTimeout());
        return false;
    }

    /// <summary>Adds each node's CPU usage and live heap after a warm-up.</summary>
    public async Task MeasureIdleCostAsync()
    {
        var since = Stopwatch.GetTimestamp();
        await Task.Delay(s_idleWarmUp, run.Stop);
        Add(PartitionNames.IdleCpu, "%", await Task.WhenAll(_live.Select(MeasureMedianCpuAsync)));
        Add(PartitionNames.Memory, "MB", await Task.WhenAll(_live.Select(node => node.MeasureMemoryAsync())));
        await ReadAsync();
        var moves = Timeline.CountMoves(since);
        if (subject.IsLimit)
            Add(PartitionNames.IdleMoves, string.Empty, moves);
        else if (moves > 0)
            run.ReportWarning($"{subject.FigureName(PartitionNames.IdleCpu)}: {moves} partitions moved meanwhile");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _started)
            await node.DisposeAsync();
    }

    private async Task<double> MeasureMedianCpuAsync(NodeProcess node)
    {
        var percents = new List<double>();
        for (var i = 0; i < CpuSampleCount; i++)
            percents.Add((await node.MeasureCostAsync(Elector.LeaseDuration, run.Stop)).Percent);
        return percents.Order().ElementAt(CpuSampleCount / 2);
    }

    private async Task ReadAsync()
    {
        var readAt = Stopwatch.GetTimestamp();
        foreach (var node in _live)
            await node.ReadAsync();
        _readAt = readAt;
    }

    private string DescribeTimeout() =>
        $"{PartitionNames.NotReached} {Numbers.Text(subject.Timeout.TotalSeconds)} s; " +
        $"the nodes ran {string.Join(", ", Counts)} partitions";
}
