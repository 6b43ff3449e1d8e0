namespace AspireElection.Stores;

/// <summary>A store in a database that may not exist on a first start, because the application's migrations would create it.</summary>
internal interface IDatabaseStore
{
    /// <summary>Creates the database if that is what a call failed for.</summary>
    /// <returns>Null if the failure has another cause. Otherwise the database exists now.</returns>
    /// <exception cref="StoreUnavailableException">The database is missing and could not be created.</exception>
    Task<DatabaseCreation?> CreateIfMissingAsync(StoreUnavailableException failure, CancellationToken cancellationToken);
}

/// <param name="Database">The name of the database.</param>
/// <param name="ByThisNode">False if another node was faster.</param>
internal sealed record DatabaseCreation(string Database, bool ByThisNode);
