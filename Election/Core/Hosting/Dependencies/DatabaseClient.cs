using System.Data.Common;
using AspireElection.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>A data source, connection or EF Core context of the application that migrations may affect.</summary>
/// <param name="Identity">Equal for the registrations of one client.</param>
/// <param name="Resolve">Returns the client from the services of a scope, or null if there is none.</param>
/// <param name="IsCreated">Whether each call returns a new client that the scope does not dispose.</param>
internal sealed record DatabaseClient(object Identity, Func<IServiceProvider, object?> Resolve, bool IsCreated = false)
{
    private bool IsOptional { get; init; }

    public static DatabaseClient OfService(Type type, object? key = null) =>
        new((type, key), services => key is null ? services.GetService(type) : services.GetKeyedService(type, key));

    /// <summary>Returns a reload for each data source of the host, and each client that the election uses.</summary>
    public static List<TypeReload> FindAll(IServiceCollection registrations, IServiceProvider services, string election)
    {
        if (!NpgsqlTypes.IsPresent)
            return [];

        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        var clients = registrations
            .Where(service => service.ServiceType.IsAssignableTo(typeof(DbDataSource)))
            .Where(service => service.ServiceKey is not PrivateServiceKey)
            .Select(service => OfService(service.ServiceType, service.ServiceKey) with { IsOptional = true })
            .Concat(services.GetKeyedServices<DatabaseClient>(election))
            .DistinctBy(client => client.Identity);
        return [.. clients.Select(client => new TypeReload(token => client.ReloadAsync(scopes, token)))];
    }

    private async Task ReloadAsync(IServiceScopeFactory scopes, CancellationToken cancellationToken)
    {
        await using var scope = scopes.CreateAsyncScope();
        if (TryResolve(scope.ServiceProvider) is not { } client)
            return;

        await using var created = IsCreated ? (IAsyncDisposable)client : null;
        await NpgsqlTypes.ReloadAsync(client, cancellationToken);
    }

    private object? TryResolve(IServiceProvider services)
    {
        try
        {
            return Resolve(services);
        }
        catch (Exception) when (IsOptional)
        {
            // A data source that the election does not use may be unconfigured, or need a request's tenant.
            return null;
        }
    }
}
