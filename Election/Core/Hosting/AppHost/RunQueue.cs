using System.Threading.Channels;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Hosting;

/// <summary>Keeps the latest runs of one election until the AppHost polls them. Thread-safe.</summary>
internal sealed class RunQueue(TimeProvider clock)
{
    private const int MaxPerReport = 300;

    private readonly Channel<RunReport> _runs = Channel.CreateBounded<RunReport>(
        new BoundedChannelOptions(PartitionElections.MaxPartitions * 2)
        {
            FullMode = BoundedChannelFullMode.DropOldest,
        });

    public void Add(EndedRun run)
    {
        var key = JobReports.Line(run.Key);
        var text = JobReports.Line(run.Result.Text);
        _runs.Writer.TryWrite(new(run.Job, key, run.Outcome, text, clock.GetUtcNow(), run.Result.Duration, run.Request)
        {
            ScheduledTime = run.ScheduledTime,
            TraceId = run.Result.TraceId,
        });
    }

    public List<RunReport> Take()
    {
        List<RunReport> runs = [];
        while (runs.Count < MaxPerReport && _runs.Reader.TryRead(out var run))
            runs.Add(run);
        return runs;
    }
}
