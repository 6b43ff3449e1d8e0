namespace AspireElection.Migrations;

/// <summary>What a process knows of its build's migrations. The state only advances.</summary>
internal enum MigrationState
{
    /// <summary>They are not known to have succeeded, so all other work waits.</summary>
    Pending,

    /// <summary>
    /// They have succeeded on some node, at some time. Work may start, so a failover does not depend on the database.
    /// </summary>
    Migrated,

    /// <summary>
    /// The database was up to date during the life of this process, so a wait for the migrations returns.
    /// </summary>
    Verified,
}
