using System.Data.Common;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>
/// Ties the ledgers in the <see cref="SqliteSibling"/> to the application's database. That database gets a marker, and
/// the sibling's <c>user_version</c> records that it has one. If the marker is gone, the database has been deleted or
/// replaced, and the ledgers are deleted too.
/// </summary>
/// <remarks>The marker is a view, because a table would stop <c>EnsureCreated</c>, and a dump omits pragmas.</remarks>
internal static class SqliteMarker
{
    private const string View = "election_database";
    private const string IsLedger = "record_key GLOB '*.ledger' OR record_key GLOB '*.entry'";
    private const int TimeoutSeconds = 2;

    /// <summary>Blocks, as all SQLite calls do. It never creates the application's database.</summary>
    /// <param name="context">A context for the application's database.</param>
    /// <param name="createSibling">Creates a connection to the election's file.</param>
    /// <param name="onDeleted">Called if the ledgers are deleted.</param>
    public static void Synchronize(DbContext context, Func<DbConnection> createSibling, Action onDeleted)
    {
        using var detached = CallerContext.Leave();
        try
        {
            using var sibling = createSibling();
            sibling.ConnectionString += ";Pooling=False";
            sibling.Open();
            Synchronize(context, sibling, onDeleted);
        }
        catch (DbException)
        {
            // A locked database is checked at the next start, and the store reports a sibling that it cannot use.
        }
    }

    private static void Synchronize(DbContext context, DbConnection sibling, Action onDeleted)
    {
        // Only an open connection resolves a URI or a placeholder in the path.
        var path = sibling.DataSource[..^SqliteSibling.Suffix.Length];
        if (IsOrphaned())
        {
            DeleteLedgers(sibling, IsOrphaned);
            onDeleted();
        }

        if (WasMarked() || !Exists())
            return;
        Query(context, $"CREATE VIEW IF NOT EXISTS {View} AS SELECT 1 AS version");
        Query(sibling, "PRAGMA user_version = 1");

        bool WasMarked() => Query(sibling, "PRAGMA user_version") is not [0L];

        bool IsOrphaned() =>
            WasMarked() && (!Exists() || Query(context, $"SELECT 1 FROM sqlite_master WHERE name = '{View}'") is []);

        bool Exists() => new FileInfo(path) is { Exists: true, Length: > 0 };
    }

    /// <summary>Leases and members stay, because another replica may already be running.</summary>
    private static void DeleteLedgers(DbConnection sibling, Func<bool> isOrphaned)
    {
        // If a statement fails, closing the connection rolls this back.
        Query(sibling, "BEGIN IMMEDIATE");
        if (isOrphaned())
        {
            foreach (var table in Query(sibling, "SELECT name FROM sqlite_master WHERE sql LIKE '%record_key%'"))
                Query(sibling, $"DELETE FROM \"{table}\" WHERE {IsLedger}");
            Query(sibling, "PRAGMA user_version = 0");
        }

        Query(sibling, "COMMIT");
    }

    /// <summary>EF Core opens the connection, so that the application's interceptors can supply a key.</summary>
    private static List<object> Query(DbContext context, string sql)
    {
        var connection = context.GetService<IRelationalConnection>();
        connection.OpenAsync(CancellationToken.None, errorsExpected: true).GetAwaiter().GetResult();
        try
        {
            return Query(connection.DbConnection, sql);
        }
        finally
        {
            connection.CloseAsync().GetAwaiter().GetResult();
        }
    }

    private static List<object> Query(DbConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        (command.CommandText, command.CommandTimeout) = (sql, TimeoutSeconds);
        using var rows = command.ExecuteReader();
        List<object> values = [];
        while (rows.Read())
            values.Add(rows.GetValue(0));
        return values;
    }
}
