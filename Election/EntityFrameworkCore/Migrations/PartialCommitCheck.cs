using Microsoft.EntityFrameworkCore.Migrations.Operations;

namespace AspireElection.Migrations;

/// <summary>
/// Refuses raw SQL that every retry would repeat. EF Core commits it before a command outside a transaction, but
/// records the migration only after that command has succeeded.
/// </summary>
internal static class PartialCommitCheck
{
    private const string Name = "partial-commit";

    public static void ThrowIfMarkerIsUnknown(ContextMigration migration)
    {
        var allowed = migration.Operations.OfType<SqlOperation>().SelectMany(raw => AllowMarker.Read(raw.Sql));
        if (allowed.Select(check => check.Name).FirstOrDefault(name => name != Name) is { } unknown)
        {
            throw new InvalidOperationException(
                $"The migration {migration.Id} allows the unknown check '{unknown}'. Remove that line, or write " +
                $"'{AllowMarker.For(Name)}'.");
        }
    }

    public static void ThrowIfSqlMayRepeat(ContextMigration migration)
    {
        var operations = migration.Operations;
        var unguarded = operations.SkipWhile(operation => !IsUnguardedSql(operation)).ToList();
        if (unguarded.Count == 0 || !migration.Generate(unguarded).Any(command => command.TransactionSuppressed))
            return;

        // The SQL is not quoted, because it may contain a password.
        var number = operations.SkipLast(unguarded.Count).OfType<SqlOperation>().Count() + 1;
        throw new InvalidOperationException(
            $"The migration {migration.Id} has raw SQL (Sql call {number}) before a command outside a transaction, " +
            "such as a concurrent index. If that command fails, the SQL stays committed, and each retry repeats it. " +
            "Move the command into a separate migration, or if the SQL is idempotent, add this line to it: " +
            AllowMarker.For(Name));
    }

    private static bool IsUnguardedSql(MigrationOperation operation) =>
        operation is SqlOperation { SuppressTransaction: false, Sql: var sql } &&
        !PostgresStatements.HasOnlySettings(sql) && !AllowMarker.Read(sql).Any(check => check.Name == Name);
}
