namespace AspireElection.Stores;

/// <summary>
/// A store in a database that may not exist on a first start, because the application's migrations would create it.
/// </summary>
internal interface IDatabaseStore
{
    /// <summary>Creates the database if the call failed because it is missing.</summary>
    /// <returns>Null if the failure has another cause. Otherwise the database now exists.</returns>
    /// <exception cref="StoreUnavailableException">The database is missing and could not be created.</exception>
    Task<DatabaseCreation?> CreateIfMissingAsync(
        StoreUnavailableException failure, CancellationToken cancellationToken);
}

/// <param name="Database">The name of the database.</param>
/// <param name="ByThisNode">False if another node created it first.</param>
internal sealed record DatabaseCreation(string Database, bool ByThisNode);
