using AspireElection.Stores;

namespace AspireElection;

/// <summary>Identifies a candidate by its node and the incarnation of that node.</summary>
/// <param name="NodeId">
/// The name of the node: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>, compared ordinally.
/// </param>
/// <param name="Incarnation">
/// A nonce that is generated each time a candidate starts. It prevents a restarted node, or a second process with the
/// same name, from renewing or releasing a term that it does not hold.
/// </param>
public readonly record struct CandidateId(string NodeId, string Incarnation)
{
    /// <summary>Gets the name of the node.</summary>
    public string NodeId { get; init; } = UntrustedText.Line(NodeId);

    /// <summary>Gets the nonce that identifies this start of the node.</summary>
    public string Incarnation { get; init; } = UntrustedText.Line(Incarnation);

    /// <summary>
    /// Gets the <see cref="ElectionOptions.InstanceId"/> part of the incarnation, or the whole incarnation if no
    /// instance ID was set.
    /// </summary>
    public string InstanceId => Incarnation.LastIndexOf('.') is var dot and > 0 ? Incarnation[..dot] : Incarnation;

    /// <summary>Creates a new incarnation of a node.</summary>
    /// <param name="nodeId">The name of the node.</param>
    /// <param name="instanceId">The hosting environment's name for the instance, or null.</param>
    /// <param name="random">Generates the nonce.</param>
    /// <param name="socketId">
    /// Identifies the <see cref="Failover.LivenessSocket"/> through which other nodes detect that the process has
    /// exited, or null if there is none.
    /// </param>
    internal static CandidateId Create(string nodeId, string? instanceId, Random random, string? socketId = null)
    {
        var nonce =
            socketId + random.NextInt64(1L << 48).ToString("x12", System.Globalization.CultureInfo.InvariantCulture);
        return new CandidateId(nodeId, instanceId is { Length: > 0 } ? $"{instanceId}.{nonce}" : nonce);
    }

    /// <summary>Returns the node ID and incarnation as <c>node#incarnation</c>.</summary>
    public override string ToString() => $"{NodeId}#{Incarnation}";
}
