using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>Runs a partitioned job on one partition of a node, and waits for the result.</summary>
internal static class TestPartitionRun
{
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

            var clock = node.Service.Context.Clock;
            while (!await ended.Task.CompletesWithinAsync(TestWaits.PollPeriod, clock, cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var canStillEnd = lease.Runner.IsPlanned || lease.Slot.IsBusy;
                if (!canStillEnd && !ended.Task.IsCompleted)
                    throw CreateLostException(job, key);

                if (!lease.Slot.IsBusy && node.Service.Work.Tenants?.FindError(key) is { } broken)
                    throw broken;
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

    private static List<string> ListDue(PartitionNode node, List<PartitionKey> returned)
    {
        var job = node.Service.Name;
        var now = node.Service.Work.Clock.GetUtcNow();
        var schedule = node.Service.Definition.Work.Schedule!;
        List<string> keys = [.. returned.Where(CanRun).Select(key => key.Key)];
        if (keys.Count > 0)
            return keys;

        var problem = returned.Count == 0
            ? $"The key source of the job '{job}' returns no key for {now:u}. Add one"
            : $"Each key of the job '{job}' is paused, has an unknown time zone, or had not begun or had ended at " +
                "its latest occurrence. Advance the clock";
        throw new InvalidOperationException(
            $"{problem}, or call {nameof(TestElection.RunPartitionAsync)} with any key.");

        bool CanRun(PartitionKey key) => !key.IsPaused && schedule.InZone(key.TimeZone) is { } own &&
            key.Includes(own.IsCron ? own.LatestOccurrence(now) : now);
    }

    private static InvalidOperationException CreateLostException(string job, string key) =>
        new($"Partition '{key}' of the job '{job}' did not run, because the node has lost it or the job is disabled.");
}
