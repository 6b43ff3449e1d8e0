using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>The connection of a dedicated context, which lives from opening the connection to closing it.</summary>
/// <remarks>
/// EF Core opens the connection, so the application's data source, credentials and connection interceptors apply.
/// Commands go directly to the driver, so EF Core neither logs nor retries them.
/// </remarks>
/// <param name="createContext">Creates a context whose connection no other context uses.</param>
/// <param name="address">The database on which the election started.</param>
internal sealed class ContextConnection(Func<ContextScope> createContext, DatabaseAddress address)
    : DbConnection, IConnectionWrapper
{
    private ContextScope? _scope;
    private IRelationalConnection? _opened;

    [AllowNull]
    public override string ConnectionString
    {
        get => address.ConnectionString;
        set => throw new NotSupportedException();
    }

    public override string Database => address.Database;

    public override string DataSource => address.DataSource;

    public override string ServerVersion => Inner.ServerVersion;

    public override ConnectionState State => _opened?.DbConnection.State ?? ConnectionState.Closed;

    public Type DriverType => address.DriverType;

    public DbConnection? DriverConnection => _scope?.Context.Database.GetDbConnection();

    private DbConnection Inner =>
        _opened?.DbConnection ?? throw new InvalidOperationException("The connection is closed.");

    public override void ChangeDatabase(string databaseName) => throw new NotSupportedException();

    public override void Open() => throw new NotSupportedException();

    public override async Task OpenAsync(CancellationToken cancellationToken)
    {
        await CloseAsync();
        _scope = createContext();
        var connection = _scope.Context.GetService<IRelationalConnection>();
        // The election reports an outage once, whereas EF Core would log an error for each attempt.
        await connection.OpenAsync(cancellationToken, errorsExpected: true);
        _opened = connection;
        // An interceptor can choose the database while the connection is opened.
        address.ThrowIfDifferent(connection.DbConnection);
    }

    public override void Close()
    {
        using var scope = Interlocked.Exchange(ref _scope, null);
        Interlocked.Exchange(ref _opened, null)?.Close();
    }

    /// <summary>
    /// Disposing the context is not enough. It leaves a connection open that the application created, and a pooled
    /// context would count the connection as open for its next user.
    /// </summary>
    public override async Task CloseAsync()
    {
        await using var scope = Interlocked.Exchange(ref _scope, null);
        if (Interlocked.Exchange(ref _opened, null) is { } opened)
            await opened.CloseAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await base.DisposeAsync();
    }

    protected override DbTransaction BeginDbTransaction(IsolationLevel isolationLevel) =>
        Inner.BeginTransaction(isolationLevel);

    protected override DbCommand CreateDbCommand() => Inner.CreateCommand();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            Close();
        base.Dispose(disposing);
    }
}
