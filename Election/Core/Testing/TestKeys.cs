using System.Collections.Concurrent;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Testing;

/// <summary>Gives a node all keys of a partitioned job, until the test assigns one of that job's keys itself.</summary>
internal sealed class TestKeys(TestPlans plans)
{
    /// <summary>The keys that were assigned from the last listing, by the job's planning election.</summary>
    private readonly ConcurrentDictionary<string, Listing> _listed = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _chosenByTest = new(StringComparer.Ordinal);

    public bool IsChosenByTest(PartitionNode node) => _chosenByTest.ContainsKey(node.Service.PlanElection);

    /// <summary>Assigns or revokes a key that the test has chosen. The listed keys of its job stop for good.</summary>
    public async Task ChooseAsync(PartitionNode node, string key, bool owns, CancellationToken cancellationToken)
    {
        _chosenByTest[node.Service.PlanElection] = true;
        await RevokeListedAsync(node, except: [], cancellationToken);
        await plans.SetOwnerAsync(node, [new(key)], owns, cancellationToken);
    }

    /// <summary>
    /// Assigns the keys of a new leader's jobs that wait for an occurrence or a request. Other work would start
    /// immediately, which a test that is about something else does not expect.
    /// </summary>
    public Task AssignWaitingJobsAsync(Candidate leader, CancellationToken cancellationToken) => Task.WhenAll(
        from node in leader.Work.Workload.Partitions?.Nodes ?? []
        where node.Service.Definition.Work.Schedule is { IsCron: true } or { IsManual: true }
        where node.Service.IsEnabled && !IsChosenByTest(node)
        select AssignOrLogAsync(node, cancellationToken));

    /// <summary>Lists a job's keys, makes a node the owner of those for which it has room, and returns them.</summary>
    public async Task<List<PartitionKey>> AssignAllAsync(PartitionNode node, CancellationToken cancellationToken)
    {
        var listed = await ListAsync(node, cancellationToken);
        var keys = listed.OrderBy(key => key.Key, StringComparer.Ordinal).Take(node.Service.MaxPerNode).ToList();
        await RevokeListedAsync(node, except: keys, cancellationToken);
        _listed[node.Service.PlanElection] = new(node, keys);
        await plans.SetOwnerAsync(node, keys, owns: true, cancellationToken);
        return keys;
    }

    /// <summary>Revokes the listed keys that a node owns.</summary>
    public async Task RevokeAllAsync(Candidate owner, CancellationToken cancellationToken)
    {
        foreach (var node in owner.Work.Workload.Partitions?.Nodes ?? [])
        {
            if (_listed.GetValueOrDefault(node.Service.PlanElection)?.Owner == node)
                await RevokeListedAsync(node, except: [], cancellationToken);
        }
    }

    private static async Task<IEnumerable<PartitionKey>> ListAsync(
        PartitionNode node, CancellationToken cancellationToken)
    {
        var job = node.Service.Definition;
        if (job.Count > 0)
            return PartitionPlan.Unassigned(job.Count).Keys.Select(index => new PartitionKey(index!));

        try
        {
            return (await KeySource.ListAsync(job, job.MaxKeys, node.Service.Context, null, cancellationToken)).Values;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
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
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The test may have left out the database of a job that it does not run.
            var context = node.Service.Context;
            PartitionLog.KeySourceFailed(context.Logger, context.Election, node.Service.Name, exception);
        }
    }

    private async Task RevokeListedAsync(
        PartitionNode node, List<PartitionKey> except, CancellationToken cancellationToken)
    {
        if (!_listed.TryRemove(node.Service.PlanElection, out var listing))
            return;

        var revoked = listing.Keys.ExceptBy(except.Select(key => key.Key), key => key.Key);
        await plans.SetOwnerAsync(listing.Owner, [.. revoked], owns: false, cancellationToken);
    }

    private sealed record Listing(PartitionNode Owner, List<PartitionKey> Keys);
}
