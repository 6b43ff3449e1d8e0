using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Creates the database of a data source, as EF Core does on a first start.</summary>
internal static class MissingDatabase
{
    private const string MaintenanceDatabase = "postgres";

    /// <summary>Any number of processes may call this concurrently: the server lets one of them succeed.</summary>
    /// <exception cref="StoreUnavailableException">The database could not be created.</exception>
    public static async Task<DatabaseCreation> CreateAsync(NpgsqlDataSource source, CancellationToken cancellationToken)
    {
        await using var template = source.CreateConnection();
        var name = template.Database;
        var settings = new NpgsqlConnectionStringBuilder(source.ConnectionString) { Database = MaintenanceDatabase, Pooling = false, Multiplexing = false, Enlist = false };
        try
        {
            // Cloning passes on the password, which the data source hides in its connection string.
            await using var connection = await template.CloneWithAsync(settings.ConnectionString, cancellationToken);
            await connection.OpenAsync(cancellationToken);
            await connection.RunAsync([new($"CREATE DATABASE {Sql.Quoted(name)}")], cancellationToken);
            return new DatabaseCreation(name, ByThisNode: true);
        }
        catch (PostgresException exists) when (exists.SqlState is PostgresErrorCodes.DuplicateDatabase or PostgresErrorCodes.UniqueViolation)
        {
            return new DatabaseCreation(name, ByThisNode: false);
        }
        catch (PostgresException refused)
        {
            throw new PostgresErrors(source.ConnectionString).Unfit(
                $"the database does not exist, and creating it failed: {refused.MessageText} ({refused.SqlState}); create it, or grant the user CREATEDB");
        }
    }
}
