namespace AspireElection.Jobs;

/// <summary>What the work of a partition needs to know about the migrations of its key's database.</summary>
internal interface ITenantSchemas
{
    /// <summary>
    /// Returns a function that says whether a partition must wait for its key's schema. The schedulers are woken when
    /// that ends.
    /// </summary>
    /// <param name="key">A key that the partition's source has already returned.</param>
    Func<bool> Watch(string key);

    /// <summary>Returns why a key's last attempt has failed, or null.</summary>
    Exception? FindError(string key);
}
