using System.Data;
using System.Data.Common;
using System.Reflection;

namespace AspireElection.Migrations;

/// <summary>
/// The connection of a data source, a connection or an EF Core context of the application. It finds EF Core's public
/// members by name, because an application can use a context with any store and with no other package of this library.
/// </summary>
internal sealed class ClientConnection : IAsyncDisposable
{
    private const string Context = "Microsoft.EntityFrameworkCore.DbContext, Microsoft.EntityFrameworkCore";
    private const string Facade =
        "Microsoft.EntityFrameworkCore.Infrastructure.DatabaseFacade, Microsoft.EntityFrameworkCore";
    private const string Relational =
        "Microsoft.EntityFrameworkCore.RelationalDatabaseFacadeExtensions, Microsoft.EntityFrameworkCore.Relational";

    private static readonly PropertyInfo? Database = Type.GetType(Context)?.GetProperty("Database");
    private static readonly MethodInfo? CanConnect = Type.GetType(Facade)?.GetMethod("CanConnectAsync");
    private static readonly MethodInfo? IsRelational = Type.GetType(Relational)?.GetMethod("IsRelational");
    private static readonly MethodInfo? GetConnection = Type.GetType(Relational)?.GetMethod("GetDbConnection");
    private static readonly MethodInfo? Open = Type.GetType(Relational)?.GetMethod("OpenConnectionAsync");
    private static readonly MethodInfo? Close = Type.GetType(Relational)?.GetMethod("CloseConnectionAsync");
    private static readonly MethodInfo? GetApplied = Type.GetType(Relational)?.GetMethod("GetAppliedMigrationsAsync");

    private readonly object? _database;
    private readonly bool _isOwned;
    private bool _hasOpened;

    private ClientConnection(DbConnection connection, object? database = null, bool isOwned = false)
    {
        Connection = connection;
        _database = database;
        _isOwned = isOwned;
    }

    public DbConnection Connection { get; }

    private object? ContextInstance { get; init; }

    public static bool IsContext(Type type) => Database?.DeclaringType!.IsAssignableFrom(type) == true;

    public static bool IsClient(Type type) =>
        type.IsAssignableTo(typeof(DbDataSource)) || type.IsAssignableTo(typeof(IDbConnection)) || IsContext(type);

    /// <summary>Returns null if the client has no ADO.NET connection.</summary>
    public static ClientConnection? Of(object client)
    {
        if (client is DbDataSource source)
            return new(source.CreateConnection(), isOwned: true);

        if (client is DbConnection connection)
            return new(connection);

        var database = IsContext(client.GetType()) ? Database!.GetValue(client) : null;
        if (database is null || IsRelational?.Invoke(null, [database]) is not true)
            return null;

        return new((DbConnection)GetConnection!.Invoke(null, [database])!, database) { ContextInstance = client };
    }

    /// <summary>Returns the schema that a context names for its tables, or null if the connection decides.</summary>
    public string? FindSchema() => ContextInstance is null ? null : ContextSchema.Of(ContextInstance);

    /// <summary>Whether this is a context whose history lists a migration.</summary>
    public async Task<bool> HasAppliedMigrationsAsync(CancellationToken cancellationToken) =>
        _database is not null &&
        (await (Task<IEnumerable<string>>)GetApplied!.Invoke(null, [_database, cancellationToken])!).Any();

    /// <summary>Whether this is a context that cannot connect. It does not create a file of SQLite.</summary>
    public async Task<bool> IsMissingForContextAsync(CancellationToken cancellationToken) =>
        _database is not null && !await (Task<bool>)CanConnect!.Invoke(_database, [cancellationToken])!;

    /// <summary>EF Core opens a context's connection, because an interceptor may supply its credentials.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (_database is not null)
            await (Task)Open!.Invoke(null, [_database, cancellationToken])!;
        else if (Connection.State != ConnectionState.Open)
            await Connection.OpenAsync(cancellationToken);
        else
            return;

        _hasOpened = true;
    }

    /// <summary>Leaves the application's connection as it was found.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isOwned)
            await Connection.DisposeAsync();
        else if (_hasOpened)
            await (_database is null ? Connection.CloseAsync() : (Task)Close!.Invoke(null, [_database])!);
    }
}
