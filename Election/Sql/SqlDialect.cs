namespace AspireElection.Stores.Sql;

/// <summary>Specifies the kind of database behind a connection.</summary>
public enum SqlDialect
{
    /// <summary>
    /// SQL Server 2016 or later, or Azure SQL Database. This dialect has not been run against a server.
    /// </summary>
    SqlServer,

    /// <summary>MySQL or MariaDB.</summary>
    MySql,

    /// <summary>SQLite 3.24 or later.</summary>
    Sqlite,

    /// <summary>PostgreSQL 14 or later.</summary>
    PostgreSql,
}
