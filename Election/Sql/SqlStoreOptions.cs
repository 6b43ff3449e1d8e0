using AspireElection.Stores.Records;

namespace AspireElection.Stores.Sql;

/// <summary>Options of the SQL store. All nodes of an election must use the same table.</summary>
public sealed class SqlStoreOptions
{
    /// <summary>
    /// The schema of the table: up to 63 characters from <c>A-Z a-z 0-9 _ -</c>. On SQL Server and PostgreSQL it is
    /// created if it is missing, on MySQL it names an existing database, and SQLite ignores it. The default is null,
    /// which selects <c>dbo</c> on SQL Server, and otherwise the connection's default schema.
    /// </summary>
    public string? Schema { get; set; }

    /// <summary>
    /// The name of the table, which is created if it is missing: up to 63 characters from <c>A-Z a-z 0-9 _ -</c>. The
    /// default is <c>election_records</c>.
    /// </summary>
    public string Table { get; set; } = "election_records";

    /// <summary>
    /// How often the next candidate reads the lease, which bounds the duration of a handover. It must be between 10 ms
    /// and 1 minute, and the election's retry period applies if that is shorter. The default is 250 ms.
    /// </summary>
    public TimeSpan PollPeriod { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The kind of database. The default is null, which recognizes it from the connection's type. Set it if the
    /// connection is wrapped, for example by a profiler.
    /// </summary>
    public SqlDialect? Dialect { get; set; }

    internal IEnumerable<string> Validate() =>
        TableName.Validate(Schema, Table, Dialect).Concat(RecordStoreOptions.ValidatePollPeriod(PollPeriod));
}
