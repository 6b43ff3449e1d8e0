using System.Data.Common;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>One of the application's contexts in a separate scope, however the context is registered.</summary>
internal sealed class ContextScope : IDisposable, IAsyncDisposable
{
    private readonly AsyncServiceScope _scope;
    private readonly Func<ContextScope> _createAnother;
    private DbContext? _resolved;
    private DbContext? _created;

    private ContextScope(AsyncServiceScope scope, Func<ContextScope> createAnother)
    {
        _scope = scope;
        _createAnother = createAnother;
    }

    public DbContext Context => _resolved ?? _created!;

    /// <exception cref="InvalidOperationException">Neither the context nor a factory for it is registered.</exception>
    /// <inheritdoc cref="Providers.GetConnection" path="/exception"/>
    public static ContextScope Create<TContext>(IServiceProvider services, string election)
        where TContext : DbContext =>
        Create(services, scoped => scoped.GetService<TContext>(), scoped =>
            scoped.GetService<IDbContextFactory<TContext>>()?.CreateDbContext()
            ?? throw new InvalidOperationException(
                $"Election '{election}': the host has no {typeof(TContext).Name}; register it with " +
                "AddDbContext, AddDbContextPool or AddDbContextFactory."));

    /// <summary>Calls the application's function, whose context is disposed with the result.</summary>
    /// <inheritdoc cref="Providers.GetConnection" path="/exception"/>
    public static ContextScope Create(IServiceProvider services, Func<IServiceProvider, DbContext> create) =>
        Create(services, resolve: _ => null, scoped =>
            create(scoped) ?? throw new InvalidOperationException("The function for the context returned null."));

    /// <summary>Whether the context is a singleton, or all of its instances were given one connection.</summary>
    /// <inheritdoc cref="Providers.GetConnection" path="/exception"/>
    public bool HasSharedConnection()
    {
        if (!Context.Database.IsRelational())
            return false;

        using var another = _createAnother();
        return Providers.GetConnection(another.Context.Database) == Providers.GetConnection(Context.Database);
    }

    /// <summary>Blocks, because a scope refuses synchronous disposal if a service is only asynchronous.</summary>
    public void Dispose()
    {
        using var detached = CallerContext.Leave();
        DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await using (_scope)
        {
            if (_created is not null)
                await _created.DisposeAsync();
        }
    }

    private static ContextScope Create(
        IServiceProvider services, Func<IServiceProvider, DbContext?> resolve, Func<IServiceProvider, DbContext> create)
    {
        try
        {
            return Resolve(services, resolve, create);
        }
        catch (Exception exception) when (IsFromConnectionStringParser(exception))
        {
            // The error can also come from the disposal, because a pool resets the context that it takes back.
            throw Providers.ConcealParseError(exception);
        }
    }

    private static ContextScope Resolve(
        IServiceProvider services, Func<IServiceProvider, DbContext?> resolve, Func<IServiceProvider, DbContext> create)
    {
        var result = new ContextScope(services.CreateAsyncScope(), () => Create(services, resolve, create));
        try
        {
            var scoped = result._scope.ServiceProvider;
            result._resolved = resolve(scoped);
            if (result._resolved is null)
                result._created = create(scoped);

            // Npgsql parses the connection string when it builds a data source, at the first use of any service.
            _ = result.Context.GetInfrastructure();
            return result;
        }
        catch
        {
            result.Dispose();
            throw;
        }
    }

    /// <summary>The application's <c>OnModelCreating</c> runs in the same call, and can throw the same types.</summary>
    private static bool IsFromConnectionStringParser(Exception exception) =>
        exception.StackTrace?.Contains(nameof(DbConnectionStringBuilder), StringComparison.Ordinal) == true;
}
