using Microsoft.Data.Sqlite;

namespace AspireElection.Workers.Products;

internal static class SqliteDatabase
{
    /// <summary>Registers a SQLite database as the host's <c>DbDataSource</c>, and its migrations.</summary>
    public static void AddSqliteDatabase(this IHostApplicationBuilder builder, string name)
    {
        var connectionString = builder.Configuration.GetConnectionString(name)!;
        builder.Services.AddSingleton(_ => SqliteFactory.Instance.CreateDataSource(connectionString));
        builder.Services.AddSingleton<SqliteSchema>();
    }
}
