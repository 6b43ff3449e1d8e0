using AspireElection.AppHost.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.AppHost;

/// <summary>
/// Makes <c>AddDatabase</c> work on a local server. Aspire finds a resource's children and event handlers by instance,
/// so it would neither start nor create the databases of a container that was replaced.
/// </summary>
internal static class LocalDatabases
{
    public static void AdoptDatabase(
        this IResourceBuilder<LocalServerResource> process, PostgresDatabaseResource database, LocalServer server)
    {
        // A script is the only annotation that the PostgreSQL package defines for a database, and it is not public.
        if (database.Annotations.Any(a => a.GetType().Assembly == typeof(PostgresDatabaseResource).Assembly))
            throw new DistributedApplicationException(
                $"{database.Name}: WithCreationScript needs a container; remove it, or start a container engine");

        process.OnResourceReady(async (_, ready, token) =>
        {
            await CreateAsync(server, database.DatabaseName, token);
            await process.ApplicationBuilder.Eventing
                .PublishAsync(new ConnectionStringAvailableEvent(database, ready.Services), token);
            await ready.Services.GetRequiredService<ResourceNotificationService>()
                .PublishUpdateAsync(database, snapshot => snapshot with { State = KnownResourceStates.Running });
        });
    }

    private static async Task CreateAsync(LocalServer server, string name, CancellationToken cancellationToken)
    {
        using var quoting = new NpgsqlCommandBuilder();
        await using var source = NpgsqlDataSource.Create(server.ConnectionString);
        await using var command = source.CreateCommand($"CREATE DATABASE {quoting.QuoteIdentifier(name)}");
        try
        {
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.DuplicateDatabase)
        {
            // Every server has the database "postgres", and two resources may name the same database.
        }
    }
}
