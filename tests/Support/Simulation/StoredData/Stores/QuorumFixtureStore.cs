using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>The data folder of a single peer, which is a majority and opens no connection.</summary>
internal sealed class QuorumFixtureStore : FolderFixtureStore
{
    public override string Name => "quorum";

    /// <summary>The nodes of a quorum do not compare their environments.</summary>
    public override IEnumerable<string> Parts => base.Parts.Except(["environment"]);

    public override bool ReadsNeedLease => true;

    public override void Use(ElectionBuilder election) => election.UseQuorum(options =>
    {
        options.NodeId = "a";
        options.Peers["a"] = new Uri($"http://127.0.0.1:{FreePorts.Next()}");
        options.DataDirectory = Folder;
        options.ClusterKey = "the key of the fixtures";
    });
}
