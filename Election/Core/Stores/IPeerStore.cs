namespace AspireElection.Stores;

/// <summary>A store whose nodes connect to each other.</summary>
internal interface IPeerStore
{
    /// <summary>Whether the store cannot elect a leader until this node's host is listening.</summary>
    bool NeedsListener { get; }
}
