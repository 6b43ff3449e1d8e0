using System.Data.Common;

namespace AspireElection.Workers.Jobs;

/// <summary>Creates in SQLite what the files in <c>Migrations</c> create in PostgreSQL.</summary>
internal static class SqliteSchema
{
    /// <summary>A migration step runs on every start, so each statement is idempotent.</summary>
    private const string Script = """
        CREATE TABLE IF NOT EXISTS products (
            id INTEGER PRIMARY KEY,
            name TEXT NOT NULL UNIQUE,
            price_cents INTEGER NOT NULL CHECK (price_cents >= 0),
            updated TEXT NOT NULL DEFAULT CURRENT_TIMESTAMP
        );
        CREATE INDEX IF NOT EXISTS products_updated ON products (updated);
        INSERT INTO products (name, price_cents)
        SELECT * FROM (VALUES ('Ballot box', 4900), ('Fencing mask', 12900), ('Hourglass', 1900), ('Padlock', 900))
        WHERE NOT EXISTS (SELECT * FROM products);
        """;

    public static async Task MigrateAsync(DbDataSource database, CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(Script);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
