using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Migrations;

/// <summary>Drops the invalid indexes that a pending migration creates, so that it builds them again.</summary>
internal static partial class InvalidIndexes
{
    private const string IsBeingBuilt =
        "SELECT EXISTS (SELECT FROM pg_stat_progress_create_index WHERE index_relid = to_regclass($1) " +
        "AND datname = current_database())";

    /// <summary>The context's connection must be open.</summary>
    public static async Task DropAsync(
        DbContext context, IEnumerable<ContextMigration> pending, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        foreach (var (index, table) in FindCreated(pending))
        {
            if (await QueryAsync(IndexStatement.FindInvalid, index, table) is not string invalid)
                continue;

            // The drop would wait for that session, whose migration would then be recorded without its index.
            if (await QueryAsync(IsBeingBuilt, invalid) is true)
            {
                throw new InvalidOperationException(
                    $"Another session is still building the index {invalid}, which a migration creates. The " +
                    "migration is retried when that has ended; no action is needed.");
            }

            await QueryAsync($"DROP INDEX CONCURRENTLY {invalid}");
        }

        async Task<object?> QueryAsync(string sql, params string[] values)
        {
            await using var command = context.Database.GetDbConnection().CreateCommand();
            command.CommandText = sql;
            command.CommandTimeout = context.Database.GetCommandTimeout() ?? command.CommandTimeout;
            foreach (var value in values)
                AddPositional(command, value);

            return await command.ExecuteScalarAsync(cancellationToken);
        }
    }

    /// <summary>Omits an index that the migrations repair themselves, which would fail if it were gone.</summary>
    private static IEnumerable<IndexStatement> FindCreated(IEnumerable<ContextMigration> pending)
    {
        HashSet<string> repaired = new(StringComparer.OrdinalIgnoreCase);
        var commands = pending.SelectMany(migration => migration.Commands);
        foreach (var statement in commands.SelectMany(command => PostgresStatements.Outline(command.CommandText)))
        {
            if (Repair().IsMatch(statement))
                repaired.UnionWith(Name().Matches(statement).Select(name => name.Value.Trim('"')));
            else if (IndexStatement.Parse(statement) is { } created && !repaired.Contains(created.Index.Trim('"')))
                yield return created;
        }
    }

    private static void AddPositional(DbCommand command, string value)
    {
        var parameter = command.CreateParameter();
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }

    [GeneratedRegex(@"\A(DROP|ALTER|REINDEX)\s+INDEX\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Repair();

    [GeneratedRegex("""[\w$]+|"[^"]+["]""")]
    private static partial Regex Name();
}
