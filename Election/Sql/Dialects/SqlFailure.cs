namespace AspireElection.Stores.Sql;

/// <summary>The kinds of database error that the store handles or explains.</summary>
internal enum SqlFailure
{
    Other,

    /// <summary>A concurrent statement won: a duplicate key or object, a deadlock or a serialization failure.</summary>
    Conflict,
    MissingTable,
    MissingDatabase,
    LoginFailed,
    PermissionDenied,
    ReadOnly,

    /// <summary>Another connection holds a lock that the statement needs.</summary>
    Locked,

    /// <summary>The server has rolled back, aborted or committed the transaction.</summary>
    TransactionEnded,
}
