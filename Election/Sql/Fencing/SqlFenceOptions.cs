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
    /// How long the transaction may be idle before the server ends it: up to 1 day, or
    /// <see cref="Timeout.InfiniteTimeSpan"/> for no limit. The default is 60 seconds. It applies on PostgreSQL, and on
    /// MySQL and MariaDB unless the application commits a context's transaction itself.
    /// </summary>
    /// <remarks>
    /// On MySQL and MariaDB, a frozen leader blocks its successor for this long. On PostgreSQL, the successor ends that
    /// leader's session after at most 10 seconds.
    /// </remarks>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The kind of database. The default is null, which recognizes it from the connection's type. Set it if the
    /// connection is wrapped, for example by a profiler.
    /// </summary>
    public SqlDialect? Dialect { get; set; }

    /// <summary>A statement that replaces the one which sets the idle timeout, or null.</summary>
    internal string? Settings { get; init; }

    /// <summary>The target under which the metrics count a refused write.</summary>
    internal string Target { get; init; } = SqlStore.Kind;

    internal IEnumerable<string> Validate()
    {
        var problems = TableName.Validate(Schema, Table, Dialect);
        return IdleTimeout == Timeout.InfiniteTimeSpan || IdleTimeout is { Ticks: > 0, TotalDays: <= 1 }
            ? problems
            : problems.Append($"{nameof(IdleTimeout)} is {IdleTimeout}; allowed: up to 1 day, or infinite");
    }
}
