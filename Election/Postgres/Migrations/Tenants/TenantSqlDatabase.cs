using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>A tenant's database for SQL files, with a data source that lives as long as one attempt.</summary>
internal sealed class TenantSqlDatabase : ITenantDatabase
{
    private readonly AsyncServiceScope _scope;
    private readonly Lazy<NpgsqlDataSource> _source;

    public TenantSqlDatabase(
        IServiceProvider services,
        Func<IServiceProvider, NpgsqlDataSource> createSource,
        Func<TargetDatabase, IMigrationStep> createStep)
    {
        _source = new(() => createSource(_scope.ServiceProvider));
        Step = createStep(new(() => _source.Value));
        _scope = services.CreateAsyncScope();
    }

    public IMigrationStep Step { get; }

    public Task<string> LocateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(_source.Value.ConnectionString);

    public async ValueTask DisposeAsync()
    {
        await using (_scope)
        {
            if (_source.IsValueCreated)
                await _source.Value.DisposeAsync();
        }
    }
}
