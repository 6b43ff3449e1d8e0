using System.Data.Common;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Jobs;
using Microsoft.Data.Sqlite;

namespace AspireElection.Workers.Products;

/// <summary>Creates in SQLite what the files in <c>Migrations</c> create in PostgreSQL.</summary>
internal sealed partial class SqliteSchema(DbDataSource database, ILogger<SqliteSchema> logger)
{
    /// <summary>
    /// Replaces the released files, and records them as applied. It also accepts a database that has the
    /// products without that record.
    /// </summary>
    private const string BuiltInScript = """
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
        CREATE TABLE invoices (tenant TEXT NOT NULL, occurrence TEXT NOT NULL);
        CREATE TABLE applied_files (file TEXT PRIMARY KEY, checksum TEXT NOT NULL);
        INSERT INTO applied_files VALUES
            ('0001_products.sql', '793a8d05169b9aee'),
            ('0002_first_products.sql', '9875101d35c3e76c'),
            ('0003_products_by_update.sql', '873c68c5464fef3b'),
            ('0004_invoices.sql', '6c913db3ab55ea19');
        """;

    private static readonly ActivitySource Source = new("AspireElection.Workers");

    /// <summary>Applies the pending files in one transaction.</summary>
    public async Task MigrateAsync(IReadOnlyList<SqlMigration> files, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT name FROM sqlite_master WHERE name = 'applied_files'";
        if (await command.ExecuteScalarAsync(cancellationToken) is null)
        {
            command.CommandText = BuiltInScript;
            await command.ExecuteNonQueryAsync(cancellationToken);
        }

        foreach (var file in files)
        {
            if (await TryRecordAsync(connection, file, cancellationToken))
                await ApplyAsync(connection, file, cancellationToken);
        }

        await transaction.CommitAsync(cancellationToken);
    }

    /// <summary>Records a file as applied. Returns false if it already was.</summary>
    private static async Task<bool> TryRecordAsync(
        DbConnection connection, SqlMigration file, CancellationToken cancellationToken)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(AllowLine().Replace(file.Sql.ReplaceLineEndings("\n"), "")));
        await using var command = connection.CreateCommand();
        command.Parameters.Add(new SqliteParameter("@file", file.File));
        command.Parameters.Add(new SqliteParameter("@checksum", Convert.ToHexStringLower(hash, 0, 8)));
        command.CommandText = "SELECT file FROM applied_files WHERE file = @file AND checksum <> @checksum";
        if (await command.ExecuteScalarAsync(cancellationToken) is not null)
            throw new InvalidOperationException(
                $"{file.File} differs from the version that SQLite has applied; restore it, and add a new file.");

        command.CommandText = "INSERT OR IGNORE INTO applied_files VALUES (@file, @checksum)";
        return await command.ExecuteNonQueryAsync(cancellationToken) > 0;
    }

    private async Task ApplyAsync(DbConnection connection, SqlMigration file, CancellationToken cancellationToken)
    {
        using var span = Source.StartActivity(file.File);
        LogDialect(logger, file.File);
        await using var command = connection.CreateCommand();
        command.CommandText = file.Sql;
        try
        {
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (Exception exception) when (exception is SqliteException or InvalidOperationException)
        {
            span?.SetStatus(ActivityStatusCode.Error);
            throw new InvalidOperationException(
                $"{file.File} needs PostgreSQL, because it failed on SQLite: {exception.Message}", exception);
        }
    }

    /// <summary>A line that overrides a check on PostgreSQL. It may be added to a file that has been applied.</summary>
    [GeneratedRegex(@"(?im)^[ \t]*--[ \t]*aspire-election:[ \t]*allow\b.*\n?")]
    private static partial Regex AllowLine();

    [LoggerMessage(104, LogLevel.Warning, "Running {File} on SQLite, whose dialect differs from that of PostgreSQL")]
    private static partial void LogDialect(ILogger logger, string file);
}
