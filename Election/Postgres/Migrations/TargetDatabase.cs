using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>The database to which a step applies its SQL files.</summary>
/// <param name="Find">Resolves it late, so that an invalid connection string fails the job and not the host.</param>
internal sealed record TargetDatabase(Func<NpgsqlDataSource> Find)
{
    /// <summary>Lists the databases of the host's clients. Null unless this is the election's by default.</summary>
    private Func<Task<List<string>>>? ListAlternativesAsync { get; init; }

    /// <summary>Returns null if the host has no database.</summary>
    /// <param name="election">The builder of the step's election.</param>
    /// <param name="named">The database that the step's options name, or null.</param>
    /// <param name="services">The host's services.</param>
    public static TargetDatabase? Of(ElectionBuilder election, ElectionDatabase? named, IServiceProvider services)
    {
        if (named is not null)
            return new(() => named.Find(services));

        if (services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(NpgsqlDataSource)))
            return new(() => PostgresConnectionString.FromApplication(services.GetRequiredService<NpgsqlDataSource>));

        return services.GetKeyedService<ElectionDatabase>(election.Election) is { } own
            ? new(() => own.Find(services)) { ListAlternativesAsync = () => ListAsync(election.Services, services) }
            : null;
    }

    /// <summary>Refuses to begin a history in a database that the files may not be meant for.</summary>
    public async Task ThrowIfDoubtfulAsync()
    {
        if (ListAlternativesAsync is null || await ListAlternativesAsync() is not { Count: > 0 } databases)
            return;

        // Only the names are compared, because one database has many addresses, such as a pooler's and a replica's.
        await using var own = Find().CreateConnection();
        if (databases.Find(database => database != own.Database) is not { } other)
            return;

        throw new InvalidOperationException(
            $"The SQL files would go to the election's database {Show(own.Database)} by default, but the host also " +
            $"has a client for the database {Show(other)}. Pass 'options => options." +
            $"{nameof(SqlMigrationOptions.Database)} = name' to AddSqlMigrations, with the name of the right " +
            "connection string or keyed data source. No file was applied.");
    }

    private static string Show(string database) =>
        DoubtfulAddress.IsName(database) ? DoubtfulAddress.Placeholder : UntrustedText.Name(database);

    private static async Task<List<string>> ListAsync(IServiceCollection registrations, IServiceProvider services)
    {
        List<string> databases = [];
        foreach (var client in registrations)
        {
            if (client.ServiceKey is PrivateServiceKey || !ClientConnection.IsClient(client.ServiceType))
                continue;

            try
            {
                await using var scope = services.CreateAsyncScope();
                var resolve = DatabaseClient.OfService(client.ServiceType, client.ServiceKey).Resolve;
                await using var borrowed = ClientConnection.Of(resolve(scope.ServiceProvider)!);
                if (borrowed?.Connection is NpgsqlConnection { Database.Length: > 0 } connection)
                    databases.Add(connection.Database);
            }
            catch (Exception)
            {
                // The client may be unconfigured, or need a request's tenant.
            }
        }

        return databases;
    }
}
