using System.Data.Common;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Migrations;

/// <summary>A tenant's database, which the application's contexts for its key connect to.</summary>
internal sealed class TenantContextDatabase : ITenantDatabase
{
    private readonly ContextScope _scope;
    private readonly DeployedMigrations _deployed;
    private readonly Action<DbConnection> _clearPool;

    public TenantContextDatabase(
        Func<ContextScope> createContext,
        Func<Func<ContextScope>, IMigrationStep> createStep,
        DeployedMigrations deployed,
        Action<DbConnection> clearPool)
    {
        Step = createStep(createContext);
        _scope = createContext();
        _deployed = deployed;
        _clearPool = clearPool;
    }

    public IMigrationStep Step { get; }

    /// <summary>An in-memory provider has no migrations, and its database does not outlive the process.</summary>
    public bool IsCoveredByVersion => IsRelational && _deployed.Includes(_scope.Context.Database.GetMigrations());

    private bool IsRelational => _scope.Context.Database.IsRelational();

    public async Task ReloadTypesAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("types");
        if (Providers.IsPostgres(_scope.Context.Database))
            await NpgsqlTypes.ReloadAsync(_scope.Context, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await using (_scope)
        {
            if (IsRelational)
                _clearPool(Providers.GetConnection(_scope.Context.Database));
        }
    }
}
