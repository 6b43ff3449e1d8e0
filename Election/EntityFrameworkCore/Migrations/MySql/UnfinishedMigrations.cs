using AspireElection.Jobs;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// The table of the migrations that have begun on a MySQL or MariaDB database, and are not known to have succeeded. It
/// is in that database, so it outlasts the store's data, and a restored backup replaces it too. The context's
/// connection must be open. The methods are synchronous, because EF Core's events are.
/// </summary>
internal sealed class UnfinishedMigrations(DbContext context, string election)
{
    public const string Table = "election_unfinished_migrations";

    private const int MaxErrorLength = 1000;

    public bool Exists() => Query(
        $"SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{Table}'") != null;

    public void Create() => Query($"""
        CREATE TABLE IF NOT EXISTS {Table} (
            migration varchar(150) NOT NULL, checksum char(32) NOT NULL, election varchar(128) NOT NULL,
            error text NOT NULL, PRIMARY KEY (migration, checksum)) CHARACTER SET utf8mb4
        """);

    /// <summary>Returns how an earlier attempt of the migration has ended, or null if there was none.</summary>
    public string? FindError(string migration, string checksum) =>
        Query($"SELECT error FROM {Table} WHERE migration = @p0 AND checksum = @p1", migration, checksum) as string;

    /// <summary>Commits a row before the migration's first command, so that it outlasts a killed process.</summary>
    public void Add(string migration, string checksum)
    {
        Query($"INSERT INTO {Table} VALUES (@p0, @p1, @p2, 'It was interrupted.')", migration, checksum, election);
        // EF Core may have begun the migration's transaction, but has only read in it.
        Query("COMMIT");
        if (context.Database.CurrentTransaction is not null)
            Query("START TRANSACTION");
    }

    public void SetError(string migration, string checksum, string error) => Commit(
        $"UPDATE {Table} SET error = @p2 WHERE migration = @p0 AND checksum = @p1",
        migration,
        checksum,
        ErrorText.Truncate(error, MaxErrorLength)!);

    public void Remove(string migration) => Commit($"DELETE FROM {Table} WHERE migration = @p0", migration);

    public void RemoveAll() => Commit($"DELETE FROM {Table} WHERE election = @p0", election);

    /// <summary>The server's default may be <c>autocommit = 0</c>.</summary>
    private void Commit(string sql, params string[] values)
    {
        Query(sql, values);
        Query("COMMIT");
    }

    private object? Query(string sql, params string[] values)
    {
        using var command = context.Database.GetDbConnection().CreateCommand();
        command.Transaction = context.Database.CurrentTransaction?.GetDbTransaction();
        command.CommandText = sql;
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = FormattableString.Invariant($"@p{index}");
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command.ExecuteScalar();
    }
}
