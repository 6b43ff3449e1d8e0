using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>Options of a fenced SQL transaction. All writers of an election must use the same table.</summary>
public sealed class SqlFenceOptions
{
    internal const string DefaultTable = "election_fence";

    /// <summary>
    /// The schema of the fence table: up to 63 characters from <c>A-Z a-z 0-9 _ -</c>. On SQL Server and PostgreSQL it
    /// is created if it is missing, on MySQL it names an existing database, and SQLite ignores it. The default is null,
    /// which selects <c>dbo</c> on SQL Server, and otherwise the connection's default schema.
    /// </summary>
    public string? Schema { get; set; }

    /// <summary>
    /// The name of the fence table, which is created if it is missing: up to 63 characters from
    /// <c>A-Z a-z 0-9 _ -</c>. The default is <c>election_fence</c>.
    /// </summary>
    public string Table { get; set; } = DefaultTable;

    /// <summary>
    /// How long the transaction may be idle before the server ends it, so that a frozen leader does not block its
    /// successor: up to 1 day, or <see cref="Timeout.InfiniteTimeSpan"/> for no limit. The default is 10 seconds. It
    /// applies on PostgreSQL, and on MySQL and MariaDB to a <see cref="SqlFencedTransaction"/>.
    /// </summary>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The kind of database. The default is null, which recognizes it from the connection's type. Set it if the
    /// connection is wrapped, for example by a profiler.
    /// </summary>
    public SqlDialect? Dialect { get; set; }

    internal IEnumerable<string> Validate()
    {
        var problems = TableName.Validate(Schema, Table, Dialect);
        return IdleTimeout == Timeout.InfiniteTimeSpan || IdleTimeout is { Ticks: > 0, TotalDays: <= 1 }
            ? problems
            : problems.Append($"{nameof(IdleTimeout)} is {IdleTimeout}; allowed: up to 1 day, or infinite");
    }
}
