using AspireElection.Stores;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>Reports that the tables of a store on PostgreSQL may belong to another deployment.</summary>
internal static partial class StoreSchemaLog
{
    public static SearchPathCheck CreateCheck(IServiceProvider services, string store)
    {
        var logger = CandidateFactory.CreateLogger(services);
        return new((found, first) => TablesInLaterSchema(logger, store, found, first));
    }

    [LoggerMessage(
        129,
        LogLevel.Warning,
        "The {Store} store uses the tables in the schema '{Found}', although the search path begins with '{First}', " +
        "so it may share its elections with another deployment. Set the store's Schema option: to '{Found}' to " +
        "keep these tables, or, with all replicas stopped, to '{First}' for separate ones. Each deployment in one " +
        "database also needs its own election name")]
    private static partial void TablesInLaterSchema(ILogger logger, string store, string found, string first);
}
