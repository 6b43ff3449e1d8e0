using System.Text.Json;
using AspireElection.Jobs;

namespace AspireElection.UpgradeNode;

/// <summary>Executes the commands that a test writes to the node's standard input.</summary>
internal sealed class NodeCommands(Candidate election, NodeStore store, LeaderWork leader, IServiceProvider services)
{
    public const string Accepted = "accepted";
    public const string Rejected = "rejected";

    public async Task<NodeEvent> ExecuteAsync(string line)
    {
        try
        {
            return new(NodeEventKind.Completed, line, null, await DispatchAsync(line));
        }
        catch (Exception exception)
        {
            return new(NodeEventKind.Failed, line, null, exception.ToString());
        }
    }

    /// <summary>Returns the result as JSON, or null if the store is unavailable.</summary>
    private static async Task<string?> QueryAsync<T>(Func<Task<T>> query)
    {
        try
        {
            return JsonSerializer.Serialize(await query());
        }
        catch (StoreUnavailableException exception)
        {
            await Console.Error.WriteLineAsync(exception.Message);
            return null;
        }
    }

    private static RunFilter Between(string firstYear, string lastYear) =>
        new() { From = YearlyJobs.OccurrenceIn(firstYear), Through = YearlyJobs.OccurrenceIn(lastYear) };

    private async Task<string?> DispatchAsync(string line)
    {
        switch (line.Split(' '))
        {
            case ["view"]:
                return await QueryAsync(GetViewAsync);
            case ["job", var job]:
                return await QueryAsync(() => GetJobAsync(job));
            case ["cache"]:
                return await QueryAsync(() => NodeCache.ReadAsync(services));
            case ["tenants"]:
                return await QueryAsync(() => NightlyJob.ReadAsync(election));
            case ["tenants", var json]:
                NightlyJob.SetKeys(json);
                return null;
            case ["fence"]:
                return await WriteFencedAsync();
            case ["standby", var value]:
                election.Standby = bool.Parse(value);
                return null;
            case ["pause", var job]:
                await election.PauseJobAsync(job);
                return null;
            case ["resume", var job]:
                await election.ResumeJobAsync(job);
                return null;
            case ["run", var job]:
                await election.RunJobAsync(job);
                return null;
            case ["run-partition", var job, var key]:
                await election.RunPartitionAsync(job, key);
                return null;
            case ["retry", var job, var year]:
                await election.RetryJobAsync(job, YearlyJobs.OccurrenceIn(year));
                return null;
            case ["run-occurrence", var job, var year]:
                await election.RunOccurrenceAsync(job, YearlyJobs.OccurrenceIn(year));
                return null;
            case ["retry", var job, var first, var last]:
                await election.RetryUnfinishedRunsAsync(job, Between(first, last));
                return null;
            case ["dismiss", var job, var first, var last]:
                await election.DismissUnfinishedRunsAsync(job, Between(first, last));
                return null;
            case ["unfinished", var job]:
                return await QueryAsync(async () =>
                    await election.GetUnfinishedRunsAsync(job).Select(run => run.ScheduledTime.Year).ToListAsync());
            default:
                throw new ArgumentException($"The command '{line}' is unknown.", nameof(line));
        }
    }

    private async Task<NodeView> GetViewAsync()
    {
        var current = election.Leader;
        return new(
            current?.NodeId,
            current?.Term ?? 0,
            store.HasPartitions ? await GetPartitionsAsync(Workload.Service) : [],
            store.HasPartitions ? await GetPartitionsAsync(Workload.PartitionedJob) : []);
    }

    private async Task<PartitionView[]> GetPartitionsAsync(string name) =>
    [
        .. (await election.GetPartitionsAsync(name)).Partitions.Select(partition => new PartitionView(
            partition.Key, partition.Owner?.NodeId, partition is { Successor: not null, IsMoving: false })),
    ];

    private async Task<JobView> GetJobAsync(string name)
    {
        var job = (await election.GetJobsAsync()).Single(state => state.Job == name);
        return new(job.Runs, job.IsPaused, [.. job.LastRuns.Where(run => run.Outcome == "done").Select(r => r.Term)]);
    }

    /// <summary>Writes with the node's most recent term, even if that has ended.</summary>
    private async Task<string> WriteFencedAsync()
    {
        try
        {
            await store.WriteFencedAsync(
                leader.LastTerm ?? throw new InvalidOperationException("This node has never been the leader."));
            return Accepted;
        }
        catch (StaleTermException)
        {
            return Rejected;
        }
    }
}
