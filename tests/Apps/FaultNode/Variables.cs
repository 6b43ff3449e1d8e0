namespace AspireElection.FaultNodes;

/// <summary>The environment variables that a test sets for a node in addition to the worker's settings.</summary>
internal static class Variables
{
    /// <summary>
    /// Selects where <see cref="WritingJob"/> writes: <c>redis:</c> or <c>postgres:</c> followed by a connection
    /// string, or <c>sql:</c> followed by a <see cref="SqlLocation"/>. Otherwise the job writes to the ledger.
    /// </summary>
    public const string Register = "FAULT_REGISTER";

    /// <summary>The milliseconds between two writes of <see cref="WritingJob"/>, for a server that is slow.</summary>
    public const string WriteInterval = "FAULT_WRITE_INTERVAL";

    /// <summary>A <see cref="SqlLocation"/> whose SQL store replaces the worker's store.</summary>
    public const string SqlStore = "FAULT_SQL_STORE";

    /// <summary>The connection string of a storage account whose blob store replaces the worker's store.</summary>
    public const string BlobStore = "FAULT_BLOB_STORE";

    /// <summary>A folder whose SQL files replace the worker's built-in migrations.</summary>
    public const string Migrations = "FAULT_MIGRATIONS";

    /// <summary>The id of the test process. The node kills itself when that process exits.</summary>
    public const string Owner = "FAULT_OWNER";
}
