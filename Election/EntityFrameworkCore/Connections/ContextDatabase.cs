using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>Creates the missing database of a context, without tables, as its first migration would.</summary>
/// <typeparam name="TContext">The context. Only elections on the same context share a store.</typeparam>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle to free.")]
internal sealed class ContextDatabase<TContext>(Func<ContextScope> createContext, Dialect dialect, string name)
    : IDatabaseStore
    where TContext : DbContext
{
    private readonly SemaphoreSlim _turn = new(1);

    public async Task<DatabaseCreation?> CreateIfMissingAsync(
        StoreUnavailableException failure, CancellationToken cancellationToken)
    {
        if (!IsMissingDatabase(failure))
            return null;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            return new DatabaseCreation(name, await IsolatedTask.Start(() => TryCreateAsync(cancellationToken)));
        }
        catch (Exception refused) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StoreUnavailableException(
                $"{SqlStore.Kind}: the database '{UntrustedText.Line(name)}' of {typeof(TContext).Name} does not " +
                $"exist, and creating it failed: {UntrustedText.Line(refused.Message)}; create it, or allow the user " +
                "to create databases",
                refused);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>A driver that tries several hosts reports their errors in an aggregate.</summary>
    private bool IsMissingDatabase(Exception? exception) => exception switch
    {
        null => false,
        DbException error when dialect.Classify(error) == SqlFailure.MissingDatabase => true,
        AggregateException all => all.InnerExceptions.Any(IsMissingDatabase),
        _ => IsMissingDatabase(exception.InnerException),
    };

    private async Task<bool> TryCreateAsync(CancellationToken cancellationToken)
    {
        await using var scope = createContext();
        var creator = scope.Context.GetService<IRelationalDatabaseCreator>();
        if (await creator.ExistsAsync(cancellationToken))
            return false;
        try
        {
            await creator.CreateAsync(cancellationToken);
            return true;
        }
        catch (DbException)
        {
            // Another node may have created it in the meantime.
            if (await creator.ExistsAsync(cancellationToken))
                return false;
            throw;
        }
    }
}
