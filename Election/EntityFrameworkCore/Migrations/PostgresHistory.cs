using System.Data.Common;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>Reads a context's history table on PostgreSQL, and checks in which schema it was found.</summary>
internal sealed class PostgresHistory(HistoryOwnerCheck owner)
{
    private volatile bool _isOwn;

    /// <exception cref="InvalidOperationException">The history is another deployment's.</exception>
    public async Task<IEnumerable<string>> ReadPendingAsync(DbContext context, CancellationToken cancellationToken)
    {
        // Both queries use one connection. Database.OpenConnectionAsync would add the execution strategy's retries.
        var connection = context.GetService<IRelationalConnection>();
        await connection.OpenAsync(cancellationToken);
        try
        {
            if (await FindForeignAsync(context, cancellationToken) is { } foreign)
                throw Foreign(context, foreign);

            return await context.Database.GetPendingMigrationsAsync(cancellationToken);
        }
        finally
        {
            await connection.CloseAsync();
        }
    }

    /// <summary>Throws if the history is another deployment's, but not if the database is unavailable.</summary>
    public async Task CheckAsync(DbContext context, CancellationToken cancellationToken)
    {
        if (_isOwn || TableOf(context) is null)
            return;

        using var untraced = Untraced.Start("bookkeeping");
        var connection = context.GetService<IRelationalConnection>();
        HistoryLocation? foreign;
        try
        {
            await connection.OpenAsync(cancellationToken, errorsExpected: true);
            foreign = await FindForeignAsync(context, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The step creates a missing database, and reports any other error.
            return;
        }
        finally
        {
            await connection.CloseAsync();
        }

        if (foreign is not null)
            throw Foreign(context, foreign);
    }

    /// <summary>
    /// Throws if EF Core would start a second history. Before it migrates or seeds, it creates its table in the first
    /// schema that exists, even if a later one has that table. The context's connection must be open.
    /// </summary>
    public async Task ThrowIfMisplacedAsync(DbContext context, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        if (await LocateAsync(context, cancellationToken) is not { } location)
            return;

        if (!_isOwn && await IsForeignAsync(context, location, cancellationToken))
            throw Foreign(context, location);

        if (location.CreationSchema != location.Schema)
        {
            throw new InvalidOperationException(
                $"The history table of {context.GetType().Name} is in the schema '{location.Schema}', but EF Core " +
                $"would start another in '{location.CreationSchema}', which is first on the search path, and repeat " +
                $"all migrations. {Remedy(location.Schema, location.CreationSchema)}");
        }
    }

    /// <summary>Returns the table's quoted name, or null if the options name its schema.</summary>
    private static string? TableOf(DbContext context)
    {
        var options = RelationalOptionsExtension.Extract(context.GetService<IDbContextOptions>());
        if (options.MigrationsHistoryTableSchema is not null)
            return null;

        return context.GetService<ISqlGenerationHelper>()
            .DelimitIdentifier(options.MigrationsHistoryTableName ?? HistoryRepository.DefaultTableName);
    }

    private async Task<HistoryLocation?> LocateAsync(DbContext context, CancellationToken cancellationToken)
    {
        if (TableOf(context) is not { } table)
            return null;

        try
        {
            var connection = Providers.GetConnection(context.Database);
            var location = await HistoryLocation.FindAsync(connection, table, cancellationToken);
            if (location is not null)
                owner.Inspect(location, table);

            return location;
        }
        catch (DbException refused) when (refused.SqlState is not null && !refused.IsTransient)
        {
            // A user who may not read the catalog can still read the history.
            return null;
        }
    }

    private static async Task<bool> IsForeignAsync(
        DbContext context, HistoryLocation location, CancellationToken cancellationToken)
    {
        if (!location.MayBeForeign)
            return false;

        var pending = (await context.Database.GetPendingMigrationsAsync(cancellationToken)).ToHashSet();
        var migrations = context.Database.GetMigrations().SelectMany(id => SqlOf(context, id, pending.Contains(id)));
        return await location.IsForeignAsync(context.Database.GetDbConnection(), migrations, cancellationToken);
    }

    /// <summary>Returns the SQL of a migration that may explain why a schema has no tables.</summary>
    private static IEnumerable<string> SqlOf(DbContext context, string id, bool isPending)
    {
        var operations = new ContextMigration(context, id).Operations;
        // If this deployment had applied a migration, the tables that it creates would be there.
        var filled = isPending ? [] : operations.OfType<CreateTableOperation>().Select(table => table.Schema);
        var schemas = operations.OfType<EnsureSchemaOperation>().Select(schema => schema.Name).Except(filled);
        return operations.OfType<SqlOperation>().Select(raw => raw.Sql)
            .Concat(schemas.Select(schema => $"CREATE SCHEMA \"{schema}\""));
    }

    private static InvalidOperationException Foreign(DbContext context, HistoryLocation location) => new(
        $"The search path of {context.GetType().Name} begins with the schema '{location.FirstSchema}', which has no " +
        $"tables, and leads to the history table in '{location.Schema}'. " +
        Remedy(location.Schema, location.FirstSchema));

    private static string Remedy(string found, string? first) =>
        $"Call MigrationsHistoryTable(name, schema): with '{found}' if that table is this deployment's, and with " +
        $"'{first}' if it is another's.";

    private async Task<HistoryLocation?> FindForeignAsync(DbContext context, CancellationToken cancellationToken)
    {
        if (_isOwn || await LocateAsync(context, cancellationToken) is not { } location)
            return null;

        _isOwn = !await IsForeignAsync(context, location, cancellationToken);
        return _isOwn ? null : location;
    }
}
