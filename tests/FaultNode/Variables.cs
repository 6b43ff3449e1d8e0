namespace AspireElection.FaultNodes;

/// <summary>The environment variables that a test sets for a node in addition to the worker's settings.</summary>
internal static class Variables
{
    /// <summary>
    /// Selects where <see cref="WritingJob"/> writes: <c>redis:</c> or <c>postgres:</c> followed by a connection
    /// string. Otherwise the job writes to the ledger.
    /// </summary>
    public const string Register = "FAULT_REGISTER";

    /// <summary>A folder whose SQL files replace the worker's built-in migrations.</summary>
    public const string Migrations = "FAULT_MIGRATIONS";

    /// <summary>The id of the test process. The node kills itself when that process exits.</summary>
    public const string Owner = "FAULT_OWNER";
}
