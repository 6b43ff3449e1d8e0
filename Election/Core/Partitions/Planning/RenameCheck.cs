using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>
/// Holds back a service that appears to be a renamed class, because its partitions would start from the beginning. Only
/// the node's loop calls it.
/// </summary>
/// <param name="service">The service of this build.</param>
/// <param name="ledger">The service's plan, as last read.</param>
internal sealed class RenameCheck(PartitionService service, PlanLedger ledger)
{
    private const int MaxConcurrentReads = 32;

    /// <summary>A day, counted from the latest time at which a service can have stopped.</summary>
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromDays(1) + PlanLedger.ActivityPeriod;

    /// <summary>By service, how many partitions have no checkpoint. Reading all can take several ticks.</summary>
    private readonly Dictionary<string, int> _searched = [];
    private volatile string? _predecessor;
    private volatile bool _hasRun;

    /// <summary>Whether the service may accept partitions.</summary>
    public bool HasPassed => !Applies || (_hasRun && _predecessor is null);

    /// <summary>Why the service is held back, or null.</summary>
    public string? Refusal => Applies && _predecessor is { } old
        ? $"it is new to the store, and this build lacks '{old}', which has the same number of partitions, has " +
            $"checkpoints and ran recently. If its class was renamed, set the option Name to \"{old}\" to continue " +
            $"from those checkpoints. To start from the beginning, set Name to \"{service.Name}\""
        : null;

    /// <summary>A service has a plan once any node has accepted its partitions, such as one with a name.</summary>
    private bool Applies => ledger.Plan is null &&
        service.Definition is { Work.IsService: true, Count: > 0, Options.Name: null } &&
        !StoreCapabilities.Of(Context.Store).PlansPartitions;

    private ElectionContext Context => service.Context;

    private CommandFeed Commands => service.Work.Commands;

    /// <summary>
    /// Decides once, after the commands and the plan have been read. It makes no request unless the store lists a
    /// service that this build lacks.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_hasRun || !Applies || !service.IsEnabled)
            return;

        var predecessor = await FindPredecessorAsync(Commands.Stored!, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        _predecessor = predecessor;
        _hasRun = true;
    }

    private async Task<string?> FindPredecessorAsync(JobCommands stored, CancellationToken cancellationToken)
    {
        var isNew = stored.IsPartitionedService(service.Name) is null;
        if (!isNew)
            return null;

        if (stored.PredecessorOf(service.Name) is { } recorded && !Commands.Has(recorded))
            return recorded;

        var services = stored.Partitioned.Where(name => stored.IsPartitionedService(name) == true);
        foreach (var name in services.Where(name => !Commands.Has(name)))
        {
            if (!await IsRecentTwinAsync(name, cancellationToken) || !await HasCheckpointAsync(name, cancellationToken))
                continue;

            // Otherwise a restart on the next day would find no recent run, and start from the beginning after all.
            await Commands.WritePredecessorAsync(service.Name, name, cancellationToken);
            return name;
        }

        return null;
    }

    /// <summary>Whether a service of this application has the same count, and has run within the last day.</summary>
    private async Task<bool> IsRecentTwinAsync(string name, CancellationToken cancellationToken)
    {
        var election = PartitionElections.Plan(PartitionElections.PrefixOf(Context.Election, name));
        var other = new PlanLedger(Context.Store, election, Context.Clock);
        await other.ReadAsync(cancellationToken);
        if (other.Plan is not { } plan || plan.Count != service.Definition.Count)
            return false;

        var isOfOtherApplication = plan.Application is not null && service.Application is not null &&
            plan.Application != service.Application;
        if (isOfOtherApplication)
            return false;

        return other.ActiveAt >= Context.Clock.GetUtcNow() - MaxIdleTime;
    }

    private async Task<bool> HasCheckpointAsync(string name, CancellationToken cancellationToken)
    {
        var prefix = PartitionElections.PrefixOf(Context.Election, name);
        var keys = PartitionPlan.Unassigned(service.Definition.Count).Keys.Skip(_searched.GetValueOrDefault(name));
        foreach (var batch in keys.Chunk(MaxConcurrentReads))
        {
            var checkpoints = await Task.WhenAll(batch.Select(key => ReadAsync(key!)));
            cancellationToken.ThrowIfCancellationRequested();
            if (checkpoints.Any(entries => entries.Count > 0))
                return true;

            _searched[name] = _searched.GetValueOrDefault(name) + batch.Length;
        }

        return false;

        async Task<IReadOnlyDictionary<string, string>> ReadAsync(string key)
        {
            var election = PartitionElections.Partition(prefix, key, isIndex: true);
            return await Context.Store.ReadAsync(election, PartitionContext.CheckpointPrefix, cancellationToken);
        }
    }
}
