using System.Collections.Concurrent;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Holds back a job or service of the leader while nodes of another build run partitions of the same name. Their
/// <see cref="LeaderGate"/> makes them release those.
/// </summary>
/// <param name="node">The candidate in the main election.</param>
/// <param name="work">What all work of the node shares.</param>
/// <param name="leaderWork">The leader's work in this build.</param>
internal sealed class PartitionGate(CandidateCore node, WorkContext work, IReadOnlyList<WorkDefinition> leaderWork)
{
    /// <summary>By name, the term in which the last read found no node that runs partitions.</summary>
    private readonly ConcurrentDictionary<string, Leadership> _openIn = new();

    private ElectionContext Context => node.Context;

    /// <summary>Work that has never been partitioned does not wait, and costs no request.</summary>
    public bool HoldsBack(string name) =>
        work.Commands.WasEverPartitioned(name) && !(_openIn.TryGetValue(name, out var term) && term == node.Leadership);

    /// <summary>Watches the partitions during a term. A handover does not wait for that.</summary>
    public Task StartAsync(Leadership leadership)
    {
        _ = DetachedTask.Start(() => RunAsync(leadership));
        return Task.CompletedTask;
    }

    private async Task RunAsync(Leadership leadership)
    {
        var wake = new WakeSignal(Context.Clock, Context.Times.ClockCheckInterval);
        using var whenStopped = wake.SetOn(leadership.Stopping);
        HashSet<string> watched = [];
        while (!leadership.Stopping.IsCancellationRequested)
        {
            using var whenChanged = wake.SetOn(work.Commands.Changed);
            foreach (var each in leaderWork)
            {
                if (work.Commands.WasEverPartitioned(each.Name) && watched.Add(each.Name))
                    _ = WatchAsync(each, leadership);
            }

            await wake.WaitUntilAsync(long.MaxValue);
        }
    }

    private async Task WatchAsync(WorkDefinition each, Leadership leadership)
    {
        var reader = new PartitionReader(Context.Store, Context.Election, each.Name, Context.Clock);
        var hasLogged = false;
        while (!leadership.Stopping.IsCancellationRequested)
        {
            try
            {
                using var untraced = Context.Telemetry.StartUntracedWait();
                using var call = leadership.Isolate(leadership.Stopping);
                if (await reader.IsInUseAsync(call.Token))
                {
                    _openIn.TryRemove(KeyValuePair.Create(each.Name, leadership));
                    if (!hasLogged)
                        PartitionLog.LeaderWorkWaits(Context.Logger, Context.Election, each.Name);

                    hasLogged = true;
                }
                else if (HoldsBack(each.Name))
                {
                    var position = await ReadPositionAsync(each, reader, call.Token);
                    call.Token.ThrowIfCancellationRequested();
                    work.Commands.SetOtherKind(each, position);
                    _openIn[each.Name] = leadership;
                    work.Commands.WakeSchedulers();
                }
            }
            catch (Exception)
            {
                // The next read tries again. The candidate reports an outage, and the work is reported as blocked.
            }

            await Context.Clock.PauseAsync(Context.Times.RetryPeriod, leadership.Stopping);
        }
    }

    /// <summary>This takes a request for each partition, which is needless unless an occurrence is due.</summary>
    private async Task<OtherKind?> ReadPositionAsync(
        WorkDefinition job, PartitionReader reader, CancellationToken cancellationToken)
    {
        if (job.Schedule is not { IsCron: true })
            return null;

        var entries = await Context.Store.ReadAsync(Context.Election, JobState.KeyPrefix + job.Name, cancellationToken);
        var own = RecordReader.Read(entries, job.Name).State?.Plan;
        var hasNothingDue = own is { Current: null } && own.Scheduled > work.Clock.GetUtcNow();
        if (hasNothingDue)
            return null;

        var map = await reader.ReadAsync(JobCommands.None, cancellationToken);
        var partitions = await map.ReadStatesAsync(_ => true, cancellationToken);
        return OtherKind.Of(job, partitions.Select(partition => partition.State?.View.Record.State));
    }
}
