using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>Runs a partitioned job on one partition of a node, and waits for the result.</summary>
internal static class TestPartitionRun
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(5);

    /// <summary>Runs all partitions of a node. Returns the first failed state, or else the first.</summary>
    public static async Task<JobState> RunAllAsync(
        PartitionNode node, TestKeys testKeys, CancellationToken cancellationToken)
    {
        var keys = testKeys.IsChosenByTest(node)
            ? ListOwned(node)
            : ListDue(node, await testKeys.AssignAllAsync(node, cancellationToken));
        var runs = keys.Order(StringComparer.Ordinal).Select(key => RunAsync(node, key, cancellationToken));
        var states = await Task.WhenAll(runs);
        return states.FirstOrDefault(state => state.Status == LeaderJobStatus.Failed) ?? states[0];
    }

    public static async Task<JobState> RunAsync(PartitionNode node, string key, CancellationToken cancellationToken)
    {
        var job = node.Service.Name;
        var lease = node.Local.Find(key) ?? throw CreateLostException(job, key);
        var ended = new TaskCompletionSource<JobState>(TaskCreationOptions.RunContinuationsAsynchronously);
        // A scheduled run may already be in progress.
        var earlierRuns = lease.Slot.StartedRuns;
        lease.Slot.RunRecorded += OnRunRecorded;
        try
        {
            if (!lease.Runner.TryRun(job))
                throw CreateLostException(job, key);

            while (!await ended.Task.CompletesWithinAsync(PollPeriod, node.Service.Context.Clock, cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var canStillEnd = lease.Runner.IsPlanned || lease.Slot.IsBusy;
                if (!canStillEnd && !ended.Task.IsCompleted)
                    throw CreateLostException(job, key);
            }

            return await ended.Task;
        }
        finally
        {
            lease.Slot.RunRecorded -= OnRunRecorded;
        }

        void OnRunRecorded(int number, JobState state)
        {
            if (number > earlierRuns)
                ended.TrySetResult(state);
        }
    }

    private static List<string> ListOwned(PartitionNode node)
    {
        List<string> keys = [.. node.Local.GetLeases().Where(lease => lease.IsHeld).Select(lease => lease.Key)];
        return keys.Count > 0 ? keys : throw new InvalidOperationException(
            $"The node owns no partition of the job '{node.Service.Name}'. Call " +
            $"{nameof(TestElection.RunPartitionAsync)}, or {nameof(TestElection.AssignPartitionAsync)} first.");
    }

    private static List<string> ListDue(PartitionNode node, List<PartitionKey> listed)
    {
        var now = node.Service.Work.Clock.GetUtcNow();
        var time = node.Service.Definition.Work.Schedule is { IsCron: true } cron ? cron.LatestOccurrence(now) : now;
        List<string> keys = [.. listed.Where(key => key.Includes(time)).Select(key => key.Key)];
        return keys.Count > 0 ? keys : throw new InvalidOperationException(
            $"The key source of the job '{node.Service.Name}' lists no key for {time:u}. " +
            $"Add one, or call {nameof(TestElection.RunPartitionAsync)} with any key.");
    }

    private static InvalidOperationException CreateLostException(string job, string key) =>
        new($"Partition '{key}' of the job '{job}' did not run, because the node has lost it or the job is disabled.");
}
