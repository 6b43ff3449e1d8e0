using System.Data.Common;
using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>
/// Guards the writes of an EF Core context with a fencing token, whichever store the election uses. The database
/// rejects an older term, even if a paused or partitioned process still acts as the leader.
/// </summary>
/// <remarks>
/// The election's row in the table <c>election_fence</c> stays locked until the transaction ends, so the fenced
/// transactions of one election run one at a time. With EF Core's in-memory provider, nothing is fenced. Once the
/// server has ended a fenced transaction, as after a deadlock, no later statement of it is stored, and its commit
/// throws. Fencing throws <see cref="InvalidOperationException"/> if that cannot be ensured: in a
/// <c>TransactionScope</c> on SQLite, on SQL Server, or on MySQL without XA, and on the last two also in a transaction
/// from <c>UseTransaction</c> that is not yet fenced. Some statements that guard a transaction block the thread for a
/// round trip, also in <c>CommitAsync</c>.
/// </remarks>
public static partial class DbContextFence
{
    /// <summary>
    /// Saves the context's changes unless a newer term has written to its database. It fences the current or ambient
    /// transaction, or else commits a new one under the context's execution strategy.
    /// </summary>
    /// <param name="context">The context.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>The number of state entries that were written.</returns>
    /// <remarks>
    /// Do not save again from a handler of <see cref="DbContext.SavedChanges"/>: the changes are pending until the
    /// commit, so they would be written twice. Overrides and interceptors may save again.
    /// </remarks>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has already written. The transaction was rolled back.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// An argument is null or invalid, or the kind of database is not recognized.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The provider is not relational, the fence table is missing and could not be created, or the context's
    /// transaction cannot be fenced.
    /// </exception>
    /// <exception cref="DbException">The database returned an error.</exception>
    public static Task<int> SaveChangesFencedAsync(
        this DbContext context, Term term, CancellationToken cancellationToken = default) =>
        context.SaveChangesFencedAsync(term, new SqlFenceOptions(), cancellationToken);

    /// <inheritdoc cref="SaveChangesFencedAsync(DbContext, Term, CancellationToken)"/>
    /// <param name="context">The context.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<int> SaveChangesFencedAsync(
        this DbContext context, Term term, SqlFenceOptions options, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(context);
        if (!await NeedsTransactionAsync(context.Database, term, options, cancellationToken))
            return await context.SaveChangesAsync(cancellationToken);
        var work = new SaveChangesWork(context);
        var written = await new FencedExecution<int>(context, term, options, work).RunAsync(cancellationToken);
        work.Accept();
        return written;
    }

    /// <summary>
    /// Runs a function in a fenced transaction, for example one that calls <c>ExecuteUpdateAsync</c>. It fences the
    /// current or ambient transaction, or else commits a new one under the context's execution strategy.
    /// </summary>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="operation">
    /// Writes through the same context, and must not end the transaction. A retrying strategy calls it again after a
    /// rollback, so it should load the entities that it changes.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="SaveChangesFencedAsync(DbContext, Term, CancellationToken)" path="/exception"/>
    public static Task ExecuteFencedAsync(
        this DatabaseFacade database,
        Term term,
        Func<CancellationToken, Task> operation,
        CancellationToken cancellationToken = default) =>
        database.ExecuteFencedAsync(term, new SqlFenceOptions(), operation, cancellationToken);

    /// <inheritdoc cref="ExecuteFencedAsync(DatabaseFacade, Term, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="operation">Writes through the same context. A retrying strategy may call it again.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static Task ExecuteFencedAsync(
        this DatabaseFacade database,
        Term term,
        SqlFenceOptions options,
        Func<CancellationToken, Task> operation,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operation);
        return database.ExecuteFencedAsync(
            term,
            options,
            async token =>
            {
                await NestedTask.AwaitAsync(operation(token));
                return true;
            },
            cancellationToken);
    }

    /// <inheritdoc cref="ExecuteFencedAsync(DatabaseFacade, Term, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <typeparam name="TResult">The type of the function's result.</typeparam>
    /// <returns>The result of the call that was committed.</returns>
    public static Task<TResult> ExecuteFencedAsync<TResult>(
        this DatabaseFacade database,
        Term term,
        Func<CancellationToken, Task<TResult>> operation,
        CancellationToken cancellationToken = default) =>
        database.ExecuteFencedAsync(term, new SqlFenceOptions(), operation, cancellationToken);

    /// <inheritdoc cref="ExecuteFencedAsync(DatabaseFacade, Term, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <typeparam name="TResult">The type of the function's result.</typeparam>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="operation">Writes through the same context. A retrying strategy may call it again.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>The result of the call that was committed.</returns>
    public static async Task<TResult> ExecuteFencedAsync<TResult>(
        this DatabaseFacade database,
        Term term,
        SqlFenceOptions options,
        Func<CancellationToken, Task<TResult>> operation,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(operation);
        if (!await NeedsTransactionAsync(database, term, options, cancellationToken))
            return await RunAsync(cancellationToken);
        var context = database.GetService<ICurrentDbContext>().Context;
        return await new FencedExecution<TResult>(context, term, options, new DelegateWork<TResult>(context, RunAsync))
            .RunAsync(cancellationToken);

        // If the result is a task, its writes would otherwise follow the commit, without a fence.
        async Task<TResult> RunAsync(CancellationToken token)
        {
            var running = operation(token);
            await NestedTask.AwaitAsync(running);
            return await running;
        }
    }

    /// <summary>
    /// Begins a transaction and locks the election's fence row for the term. With a retrying execution strategy, call
    /// it inside the strategy, or call <c>ExecuteFencedAsync</c> instead.
    /// </summary>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>The transaction, which the caller commits and disposes.</returns>
    /// <inheritdoc cref="SaveChangesFencedAsync(DbContext, Term, CancellationToken)" path="/exception"/>
    public static Task<IDbContextTransaction> BeginFencedTransactionAsync(
        this DatabaseFacade database, Term term, CancellationToken cancellationToken = default) =>
        database.BeginFencedTransactionAsync(term, new SqlFenceOptions(), cancellationToken);

    /// <inheritdoc cref="BeginFencedTransactionAsync(DatabaseFacade, Term, CancellationToken)"/>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<IDbContextTransaction> BeginFencedTransactionAsync(
        this DatabaseFacade database, Term term, SqlFenceOptions options, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ThrowIfNull(database, term, options);
        return ContextFence.IsRequired(database)
            ? await ContextFence.BeginAsync(database, term, options, cancellationToken)
            : await database.BeginTransactionAsync(cancellationToken);
    }

    /// <summary>
    /// Checks that no newer term has written to the database, and keeps that true until the context's current or
    /// ambient transaction ends. Call it before the transaction's other statements.
    /// </summary>
    /// <param name="database">The context's database. It must have a transaction.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="SaveChangesFencedAsync(DbContext, Term, CancellationToken)" path="/exception"/>
    public static Task FenceAsync(
        this DatabaseFacade database, Term term, CancellationToken cancellationToken = default) =>
        database.FenceAsync(term, new SqlFenceOptions(), cancellationToken);

    /// <inheritdoc cref="FenceAsync(DatabaseFacade, Term, CancellationToken)"/>
    /// <param name="database">The context's database. It must have a transaction.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task FenceAsync(
        this DatabaseFacade database, Term term, SqlFenceOptions options, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ThrowIfNull(database, term, options);
        if (ContextFence.IsRequired(database))
            await ContextFence.FenceAsync(database, term, options, cancellationToken);
    }

    /// <summary>Fences the transaction that the context has, or returns true if it needs a new one.</summary>
    private static async Task<bool> NeedsTransactionAsync(
        DatabaseFacade database, Term term, SqlFenceOptions options, CancellationToken cancellationToken)
    {
        ThrowIfNull(database, term, options);
        if (!ContextFence.IsRequired(database))
            return false;
        if (!ContextFence.HasTransaction(database))
            return true;
        await ContextFence.FenceAsync(database, term, options, cancellationToken);
        return false;
    }

    private static void ThrowIfNull(DatabaseFacade database, Term term, SqlFenceOptions options)
    {
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(term);
        ArgumentNullException.ThrowIfNull(options);
    }
}
