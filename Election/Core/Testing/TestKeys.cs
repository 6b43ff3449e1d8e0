using System.Collections.Concurrent;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Testing;

/// <summary>Gives a node all keys of a partitioned job, until the test assigns one of that job's keys itself.</summary>
/// <param name="store">The store of the test's nodes.</param>
/// <param name="clock">The clock of the store.</param>
/// <param name="loseAsync">Makes a candidate lose its lease.</param>
internal sealed class TestKeys(
    IElectionStore store, TimeProvider clock, Func<CandidateCore, CancellationToken, Task> loseAsync)
{
    /// <summary>The owners of each job or service, by its planning election.</summary>
    private readonly ConcurrentDictionary<string, TestOwners> _owners = new(StringComparer.Ordinal);

    /// <summary>The jobs whose last failure is logged, until they get their keys again.</summary>
    private readonly ConcurrentDictionary<PartitionNode, bool> _failing = new();

    /// <summary>The parts of all nodes that have had partitions.</summary>
    public IEnumerable<PartitionNode> Nodes => _owners.Values.SelectMany(owners => owners.Nodes);

    public bool IsChosenByTest(PartitionNode node) => OwnersOf(node).IsChosenByTest;

    /// <summary>Assigns or revokes a key that the test has chosen. The source's keys stop for good.</summary>
    public Task ChooseAsync(PartitionNode node, string key, bool owns, CancellationToken cancellationToken) =>
        OwnersOf(node).ChooseAsync(node, key, owns, cancellationToken);

    /// <summary>
    /// Assigns the keys of a new leader's jobs that wait for an occurrence or a request. Other work would start
    /// immediately, which a test that is about something else does not expect.
    /// </summary>
    public Task AssignWaitingJobsAsync(Candidate leader, CancellationToken cancellationToken) =>
        AssignJobsAsync(leader, schedule => schedule.IsCron || schedule.IsManual, cancellationToken);

    /// <summary>Assigns the keys of all of a leader's partitioned jobs.</summary>
    public Task AssignJobsAsync(Candidate leader, CancellationToken cancellationToken) =>
        AssignJobsAsync(leader, _ => true, cancellationToken);

    /// <summary>Calls a job's key source, gives a node the keys for which it has room, and returns them.</summary>
    public async Task<List<PartitionKey>> AssignAllAsync(PartitionNode node, CancellationToken cancellationToken)
    {
        var keys = await CallSourceAsync(node, cancellationToken);
        return await OwnersOf(node).AssignReturnedAsync(node, keys, cancellationToken);
    }

    /// <summary>Revokes the returned keys that a node owns.</summary>
    public async Task RevokeAllAsync(Candidate owner, CancellationToken cancellationToken)
    {
        foreach (var node in Nodes.Intersect(owner.Work.Workload.Partitions?.Nodes ?? []))
            await OwnersOf(node).RevokeReturnedAsync(node, cancellationToken);
    }

    private TestOwners OwnersOf(PartitionNode node) => _owners.GetOrAdd(
        node.Service.PlanElection, election => new(new TestPlan(store, election, clock), clock, loseAsync));

    private Task AssignJobsAsync(Candidate leader, Func<JobSchedule, bool> applies, CancellationToken token) =>
        Task.WhenAll(
            from node in leader.Work.Workload.Partitions?.Nodes ?? []
            where node.Service.Definition.Work is JobDefinition job && applies(job.Schedule)
            where node.Service.IsEnabled && !node.IsLeaving && !IsChosenByTest(node)
            select AssignOrLogAsync(node, token));

    private async Task<Dictionary<string, PartitionKey>> CallSourceAsync(
        PartitionNode node, CancellationToken cancellationToken)
    {
        var job = node.Service.Definition;
        if (job.Count > 0)
            return PartitionPlan.Unassigned(job.Count).Keys.ToDictionary(key => key!, key => new PartitionKey(key!));

        try
        {
            return await KeySource.ListAsync(job, job.MaxKeys, node.Service.Context, null, cancellationToken);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            OwnersOf(node).OnSourceFailed();
            throw new InvalidOperationException(
                $"The key source of the job '{job.Name}' failed: {UntrustedText.Line(exception.Message)} " +
                $"To run a key without it, call {nameof(TestElection.RunPartitionAsync)}.",
                exception);
        }
    }

    private async Task AssignOrLogAsync(PartitionNode node, CancellationToken cancellationToken)
    {
        try
        {
            await AssignAllAsync(node, cancellationToken);
            _failing.TryRemove(node, out _);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The test may have left out the database of a job that it does not run.
            var context = node.Service.Context;
            if (_failing.TryAdd(node, true))
                PartitionLog.KeySourceFailed(context.Logger, context.Election, node.Service.Name, exception);
        }
    }
}
