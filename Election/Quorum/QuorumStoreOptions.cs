using AspireElection.Stores.Quorum.Storage;

namespace AspireElection.Stores.Quorum;

/// <summary>Options of the quorum store: the identity of this peer, and the cluster that it belongs to.</summary>
public sealed class QuorumStoreOptions
{
    /// <summary>
    /// This peer's ID, which must be a key of <see cref="Peers"/>. Only one process at a time may use it. It is also
    /// the default of the election's node ID. The default, null, uses the election's node ID.
    /// </summary>
    public string? NodeId { get; set; }

    /// <summary>
    /// The ID and a unique <c>http://host:port</c> address of every peer, including this one. Required. The IDs must be
    /// the same on every peer and must not change for the lifetime of the data folders.
    /// </summary>
    public IDictionary<string, Uri> Peers { get; set => field = value ?? new Dictionary<string, Uri>(); } =
        new Dictionary<string, Uri>();

    /// <summary>
    /// The directory that stores the term, vote and log, in one subfolder per peer. Required. It must be on a local
    /// disk and must never be copied or restored from a backup. Only the Development environment accepts one in the
    /// temporary folder.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// The secret shared by all peers, at least 16 characters long. Required. It is never sent or logged.
    /// </summary>
    public string? ClusterKey { get; set; }

    /// <inheritdoc cref="QuorumOptions.InitialLeaders"/>
    public IList<string> InitialLeaders { get; set => field = value ?? []; } = [];

    /// <summary>Validates these options and converts them to those of the store.</summary>
    /// <param name="election">The name of the election, for error messages.</param>
    /// <param name="electionNodeId">The node ID in that election.</param>
    /// <param name="isDevelopment">Whether the host runs in the Development environment.</param>
    internal QuorumOptions Resolve(string election, string electionNodeId, bool isDevelopment)
    {
        var resolved = new QuorumOptions
        {
            NodeId = NodeId ?? electionNodeId,
            Peers = new Dictionary<string, Uri>(Peers),
            DataDirectory = DataDirectory ?? "",
            ClusterKey = ClusterKey ?? "",
            InitialLeaders = [.. InitialLeaders],
        };
        var problems = resolved.Validate().ToList();
        if (string.IsNullOrWhiteSpace(DataDirectory))
            problems.Add($"{nameof(DataDirectory)} is not set; set it to a persistent folder on a local disk");
        StoreOptionsErrors.ThrowIfAny<QuorumStoreOptions>(election, problems);
        if (!isDevelopment && TemporaryDirectory.Contains(resolved.DataDirectory))
        {
            throw StoreOptionsErrors.Create<QuorumStoreOptions>(
                election,
                $"{nameof(DataDirectory)} is '{DataDirectory}', which is in the temporary folder, so this peer could " +
                "vote twice after that is cleaned; set it to a persistent folder on a local disk, and move this " +
                "peer's subfolder there if it has one. For a test, use the Development environment");
        }

        return resolved;
    }
}
