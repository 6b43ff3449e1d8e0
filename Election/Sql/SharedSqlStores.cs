using System.Data.Common;
using AspireElection.Stores.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Stores.Sql;

/// <summary>Finds or creates the store that a host's elections share for one database and table.</summary>
internal static class SharedSqlStores
{
    /// <exception cref="OptionsValidationException">The options or the connection are invalid.</exception>
    public static RecordElectionStore Get(
        IServiceProvider services,
        string election,
        Func<DbConnection> createConnection,
        SqlStoreOptions options,
        IDatabaseStore? database,
        SearchPathCheck? searchPath = null)
    {
        StoreOptionsErrors.ThrowIfAny<SqlStoreOptions>(election, options.Validate());
        try
        {
            var target = SqlTarget.Inspect(createConnection, options.Dialect);
            return services.GetRequiredService<SharedRecordStores>().Get(
                (target.Identity, options.Schema, options.Table, options.PollPeriod, database?.GetType()),
                () =>
                {
                    if (target.IsMySqlData && services.GetService<ILoggerFactory>() is { } loggers)
                        SqlLog.UnreliableDriver(loggers.CreateLogger("AspireElection.Election"), election);
                    return SqlStore.Create(target, options, database, searchPath);
                });
        }
        catch (UnusableConnectionException invalid)
        {
            throw new OptionsValidationException(
                election, typeof(SqlStoreOptions), [$"Election '{election}': {invalid.Message}"]);
        }
    }
}
