using System.Data.Common;
using AspireElection.Stores.Sql;
using AspireElection.Tests.Servers;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;
using Xunit.Sdk;

namespace AspireElection.Tests.Sql;

/// <summary>A real database for the SQL store. Tests share it, and each uses separate tables.</summary>
public abstract class SqlDatabase(SqlDialect dialect) : IAsyncLifetime
{
    public SqlDialect Kind => dialect;

    public abstract string ConnectionString { get; }

    public static string NewName() => $"t_{Guid.NewGuid():N}";

    /// <param name="settings">Connection string settings that override the defaults.</param>
    public DbConnection CreateConnection(string settings = "")
    {
        var connectionString = settings.Length == 0 ? ConnectionString : $"{ConnectionString};{settings}";
        return dialect switch
        {
            SqlDialect.SqlServer => new SqlConnection(connectionString),
            SqlDialect.MySql => new MySqlConnection(connectionString),
            SqlDialect.Sqlite => new SqliteConnection(connectionString),
            _ => new NpgsqlConnection(connectionString),
        };
    }

    /// <summary>
    /// Returns the settings of a separate connection pool. The driver writes them, because their keywords differ.
    /// </summary>
    public string PoolSettings(string name, int size)
    {
        DbConnectionStringBuilder settings = dialect switch
        {
            SqlDialect.SqlServer => new SqlConnectionStringBuilder { MaxPoolSize = size, ApplicationName = name },
            SqlDialect.PostgreSql => new NpgsqlConnectionStringBuilder { MaxPoolSize = size, ApplicationName = name },
            SqlDialect.MySql =>
                new MySqlConnectionStringBuilder { MaximumPoolSize = (uint)size, ApplicationName = name },
            _ => throw new InvalidOperationException($"The driver of {dialect} cannot limit its pool."),
        };
        return settings.ConnectionString;
    }

    /// <summary>Executes a statement and returns the first value of its result.</summary>
    public async Task<object?> QueryAsync(string sql)
    {
        await using var connection = CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    public async Task<long> CountAsync(string table) => Convert.ToInt64(
        await QueryAsync($"SELECT COUNT(*) FROM {table}"), System.Globalization.CultureInfo.InvariantCulture);

    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

public abstract class ServerDatabase(SqlDialect dialect, RealServer server) : SqlDatabase(dialect)
{
    public RealServer Server => server;

    public override string ConnectionString => server.ConnectionString;

    public override ValueTask InitializeAsync() => server.InitializeAsync();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await server.DisposeAsync();
    }
}

public sealed class MariaDbDatabase() : ServerDatabase(SqlDialect.MySql, new MariaDbServer());

public sealed class MySqlDatabase() : ServerDatabase(SqlDialect.MySql, new MySqlServer());

/// <summary>PostgreSQL behind PgBouncer in transaction mode.</summary>
public sealed class PooledPostgresDatabase() : ServerDatabase(SqlDialect.PostgreSql, new PostgresServer())
{
    private PgBouncer? _pooler;
    private SkipException? _missing;

    public override string ConnectionString => _pooler?.ConnectionString ?? throw _missing!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        try
        {
            _pooler = await PgBouncer.StartAsync((PostgresServer)Server, "transaction", roundRobin: true);
        }
        catch (SkipException missing)
        {
            _missing = missing;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (_pooler is not null)
            await _pooler.DisposeAsync();
        await base.DisposeAsync();
    }
}

public sealed class SqliteDatabase() : SqlDatabase(SqlDialect.Sqlite)
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("aspire-election-sqlite-");

    public override string ConnectionString => $"Data Source={Path.Combine(_folder.FullName, "election.db")}";

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}

/// <summary>An existing SQL Server database, in which the tests create tables and schemas.</summary>
public sealed class SqlServerDatabase() : SqlDatabase(SqlDialect.SqlServer)
{
    public const string Variable = "ELECTION_TEST_SQLSERVER";

    public override string ConnectionString =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } connectionString
            ? connectionString
            : throw SkipException.ForSkip($"Set {Variable} to the connection string of a SQL Server database.");
}
