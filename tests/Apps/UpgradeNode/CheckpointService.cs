using Microsoft.Extensions.Hosting;

namespace AspireElection.UpgradeNode;

/// <summary>Appends its term to the checkpoint of a partition, and then idles.</summary>
internal sealed class CheckpointService(PartitionContext partition) : IHostedService, IDisposable
{
    private const string Checkpoint = "position/ü";

    /// <summary>The start of every checkpoint. A change of encoding, escaping or trimming would alter it.</summary>
    private const string Preamble = " {\"é\": \"😀\\\"}\r\n\t'%";

    private bool _hasBegun;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _hasBegun = true;
        Print(NodeEventKind.Began);
        // An abandoned write could arrive after that of the next instance in the same term, so nothing is canceled.
        var found = await partition.ReadCheckpointAsync(Checkpoint, CancellationToken.None);
        Print(NodeEventKind.CheckpointRead, found);
        var value = $"{found ?? Preamble} {partition.Term.Candidate.NodeId}:{partition.Term.Token}";
        await partition.WriteCheckpointAsync(Checkpoint, value, CancellationToken.None);
        Print(NodeEventKind.CheckpointWritten, value);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Unlike <see cref="StopAsync"/>, this is also called after a failed start.</summary>
    public void Dispose()
    {
        if (_hasBegun)
            Print(NodeEventKind.Ended);
    }

    private void Print(NodeEventKind kind, string? value = null) =>
        new NodeEvent(kind, partition.Key, partition.Term, value).Print();
}
