namespace AspireElection.Tests.Faults.Harness;

/// <summary>A testbed of the SQL or the blob store, which the node registers in place of the worker's store.</summary>
internal interface IRecordTestbed
{
    /// <summary>Deletes the table, file or container that holds the records, while the nodes keep running.</summary>
    Task WipeAsync();

    /// <summary>Restarts the server without its data.</summary>
    Task RestartEmptyAsync();
}
