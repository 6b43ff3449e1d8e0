using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;

namespace AspireElection.Migrations;

/// <summary>One migration of a context, and the commands that its provider generates for it.</summary>
internal sealed class ContextMigration
{
    private readonly DbContext _context;
    private readonly Migration _migration;

    public ContextMigration(DbContext context, string id)
    {
        var assembly = context.GetService<IMigrationsAssembly>();
        _context = context;
        _migration = assembly.CreateMigration(assembly.Migrations[id], context.Database.ProviderName!);
        Id = id;
    }

    public string Id { get; }

    public IReadOnlyList<MigrationOperation> Operations => _migration.UpOperations;

    public IReadOnlyList<MigrationCommand> Commands => field ??= Generate(Operations);

    /// <summary>Only the generated commands show it, because the provider suppresses transactions too.</summary>
    public bool IsTransactional => !Commands.Any(command => command.TransactionSuppressed);

    public IReadOnlyList<MigrationCommand> Generate(IReadOnlyList<MigrationOperation> operations)
    {
        var model = _context.GetService<IModelRuntimeInitializer>().Initialize(_migration.TargetModel);
        return _context.GetService<IMigrationsSqlGenerator>().Generate(operations, model);
    }
}
