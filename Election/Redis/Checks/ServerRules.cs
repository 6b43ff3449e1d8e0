namespace AspireElection.Stores.Redis;

/// <summary>What a <see cref="ServerCheck"/> requires. Each level includes those before it.</summary>
internal enum ServerRules
{
    /// <summary>The server selects the database. That is enough for a cache, whose value can be loaded again.</summary>
    Database,

    /// <summary>Every node uses the same primary.</summary>
    OnePrimary,

    /// <summary>A full server keeps the keys that have no expiry.</summary>
    KeepsKeys,
}
