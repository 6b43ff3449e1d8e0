namespace AspireElection.Jobs;

/// <summary>A job's result that each replica keeps. It is a service whose key is the election's name.</summary>
internal interface IReplicaCache
{
    /// <summary>Why this replica's copy has fallen behind, in full sentences, or null.</summary>
    string? Problem { get; }

    /// <inheritdoc cref="Stores.StartCheck"/>
    Task CheckAsync(CancellationToken cancellationToken);

    /// <summary>Called after migration steps have run. Completes in bounded time, and never throws.</summary>
    Task OnMigratedAsync();
}
