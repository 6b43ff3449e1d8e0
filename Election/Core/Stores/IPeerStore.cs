namespace AspireElection.Stores;

/// <summary>A store whose nodes connect to each other.</summary>
internal interface IPeerStore
{
    /// <summary>Whether it cannot elect until this node's host listens.</summary>
    bool NeedsListener { get; }
}
