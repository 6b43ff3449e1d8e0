using System.Data.Common;
using AspireElection.Stores.Records;

namespace AspireElection.Stores.Sql;

/// <summary>Creates SQL stores for applications without a host. With a host, call <c>UseSql</c>.</summary>
public static class SqlStore
{
    internal const string Kind = "sql";

    static SqlStore() => StoreCapabilities.Declare(Kind, new() { MaxPartitions = 512 });

    /// <summary>Creates a store in a SQL database. No connection is opened until it is first used.</summary>
    /// <param name="createConnection">
    /// Returns a new connection on each call. The store opens and disposes it.
    /// </param>
    /// <param name="options">The options, or null for the defaults. Later changes have no effect.</param>
    /// <exception cref="ArgumentException">
    /// An option or the connection string is invalid, or the kind of database is not recognized.
    /// </exception>
    public static RecordElectionStore Create(Func<DbConnection> createConnection, SqlStoreOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(createConnection);
        options ??= new();
        if (options.Validate().FirstOrDefault() is { } problem)
            throw new ArgumentException(problem, nameof(options));
        return Create(SqlTarget.Inspect(createConnection, options.Dialect), options, null);
    }

    /// <summary>Creates a store in a SQL database. No connection is opened until it is first used.</summary>
    /// <param name="dataSource">The data source. The store does not dispose it.</param>
    /// <param name="options">The options, or null for the defaults. Later changes have no effect.</param>
    /// <exception cref="ArgumentException">
    /// An option or the connection string is invalid, or the kind of database is not recognized.
    /// </exception>
    public static RecordElectionStore Create(DbDataSource dataSource, SqlStoreOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(dataSource);
        return Create(dataSource.CreateConnection, options);
    }

    internal static RecordElectionStore Create(
        SqlTarget target, SqlStoreOptions options, IDatabaseStore? database, SearchPathCheck? searchPath = null) =>
        new(
            new SqlRecordStore(target, options, searchPath),
            new()
            {
                Kind = Kind,
                PollPeriod = options.PollPeriod,
                MaxPartitions = target.Dialect.MaxPartitions,
                SeparatesEntries = true,
                // One connection stays free for renewals.
                MaxLedgerRequests = StatementRunner.MaxConcurrency - 1,
            })
        {
            Database = database,
        };
}
