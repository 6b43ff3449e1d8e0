using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Finds out whether the server selects a database. StackExchange.Redis ignores the response to its own SELECT, and
/// then sends the commands to whichever database the connection was in.
/// </summary>
internal static class DatabaseSelection
{
    public static async Task<string?> FindProblemAsync(IConnectionMultiplexer client, int database)
    {
        if (database == 0)
            return null;

        try
        {
            await client.GetDatabase(database).ExecuteAsync("SELECT", database);
            return null;
        }
        catch (Exception exception) when (ErrorResponses.IsUnavailableCommand(exception))
        {
            return $"did not select database {database} ({RedisErrors.Quote(exception, client)}); remove "
                + "defaultDatabase or the URL's database number, and separate environments with KeyPrefix";
        }
    }
}
