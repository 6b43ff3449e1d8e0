using AspireElection.Stores;

namespace AspireElection.Tests.Hosting;

/// <summary>One node's connection to a store, which a test can cut.</summary>
internal sealed class SwitchedStore(IElectionStore store) : DelegatingStore(store.Kind)
{
    public bool IsDown { get; set; }

    /// <summary>Whether the host's start checks the server, as it does on Redis.</summary>
    public bool HasStartCheck { get; init; }

    public int Requests { get; private set; }

    public override string Promise => store.Promise;

    internal override StoreCapabilities Capabilities => base.Capabilities with
    {
        MaxPartitions = StoreCapabilities.Of(store).MaxPartitions,
        StartCheck = HasStartCheck ? _ => Task.CompletedTask : null,
        IsConnected = () => !IsDown,
    };

    public override ValueTask DisposeAsync() => default;

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        Requests++;
        return IsDown
            ? Task.FromException<IElectionStore>(new StoreUnavailableException("The test has cut the connection."))
            : Task.FromResult(store);
    }
}
