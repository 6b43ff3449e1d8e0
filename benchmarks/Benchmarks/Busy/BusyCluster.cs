using System.Diagnostics;

namespace AspireElection.Benchmarks.Busy;

/// <summary>The two nodes that share the job of one table cell.</summary>
internal sealed class BusyCluster(BusyCell cell, string connection) : IAsyncDisposable
{
    /// <summary>How long the job may take, including restarts, before it counts as unfinished.</summary>
    public static readonly TimeSpan WatchLimit = TimeSpan.FromSeconds(75);

    /// <summary>How long a finished job is watched. A library that did not record the result may repeat it.</summary>
    public static readonly TimeSpan WatchAfterFinish = TimeSpan.FromSeconds(2);

    private const int NodeCount = 2;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly string _electionName = $"busy-{Random.Shared.Next():x8}";
    private readonly List<BusyNodeProcess> _nodes = [];

    public BusyCell Cell => cell;

    /// <summary>Starts the nodes in sequence, because the first creates the other libraries' tables and job.</summary>
    public async Task StartAsync()
    {
        for (var i = 0; i < NodeCount; i++)
        {
            var node = new BusyNodeProcess(cell, _electionName, connection);
            _nodes.Add(node);
            await node.WaitUntilReadyAsync();
        }
    }

    /// <summary>Lets the job work until it has finished or the limit has passed, and returns its attempts.</summary>
    public async Task<AttemptCounts> WatchAsync(CancellationToken stop)
    {
        foreach (var node in _nodes)
            node.AllowWork();

        var startedAt = Stopwatch.GetTimestamp();
        var counts = await CountAttemptsAsync();
        while (counts.Finishes == 0 && Stopwatch.GetElapsedTime(startedAt) < WatchLimit)
        {
            await Task.Delay(s_pollInterval, stop);
            counts = await CountAttemptsAsync();
        }

        if (counts.Starts == 0)
            throw new TimeoutException("no node started the job");

        var remaining = WatchLimit - Stopwatch.GetElapsedTime(startedAt);
        if (remaining < WatchAfterFinish)
            return counts;

        await Task.Delay(WatchAfterFinish, stop);
        return await CountAttemptsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    private async Task<AttemptCounts> CountAttemptsAsync()
    {
        var perNode = await Task.WhenAll(_nodes.Select(node => node.CountAttemptsAsync()));
        return new AttemptCounts(perNode.Sum(counts => counts.Starts), perNode.Sum(counts => counts.Finishes));
    }
}
