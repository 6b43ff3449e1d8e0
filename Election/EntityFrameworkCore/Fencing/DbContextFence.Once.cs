using System.Data.Common;
using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Fencing;

public static partial class DbContextFence
{
    /// <summary>
    /// Runs a function in a fenced transaction that commits once for the job's <see cref="JobContext.Occurrence"/>, or
    /// for the version of a run-once job, under the context's execution strategy. The transaction records that in the
    /// table <c>election_commits</c>. If the record exists, the function is not called.
    /// </summary>
    /// <param name="database">The database of a context without a transaction or unsaved changes.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="operation">
    /// Makes and saves its changes through the same context, and must not end the transaction. It is called again after
    /// a rollback, so its other effects, such as an email, can happen more than once.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>True if this call has committed, or false if an earlier one had.</returns>
    /// <remarks>With EF Core's in-memory provider, nothing is recorded, and the function is always called.</remarks>
    /// <exception cref="StaleTermException">A newer term has written to the database.</exception>
    /// <exception cref="OperationCanceledException">
    /// The run was canceled. If that happened before the function returned, the transaction was rolled back.
    /// </exception>
    /// <exception cref="ArgumentException">An argument is null or invalid.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context has a transaction, or has unsaved changes before or after the function. The attempt has already used
    /// the name and key, an interval or manual job has no key, the occurrence is not newer than a pruned one, or a
    /// table is missing and could not be created.
    /// </exception>
    /// <exception cref="DbException">
    /// The database returned an error. The transaction may have committed, which the next call detects.
    /// </exception>
    public static Task<bool> CommitOnceAsync(
        this DatabaseFacade database,
        JobContext context,
        Func<CancellationToken, Task> operation,
        CancellationToken cancellationToken = default) =>
        database.CommitOnceAsync(context, new CommitOnceOptions(), operation, cancellationToken);

    /// <inheritdoc cref="CommitOnceAsync(DatabaseFacade, JobContext, Func{CancellationToken, Task},
    /// CancellationToken)"/>
    /// <param name="database">The database of a context without a transaction or unsaved changes.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="options">The transaction's name, its key and the retention of its record.</param>
    /// <param name="operation">Makes and saves its changes through the same context.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<bool> CommitOnceAsync(
        this DatabaseFacade database,
        JobContext context,
        CommitOnceOptions options,
        Func<CancellationToken, Task> operation,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(operation);
        var db = database.GetService<ICurrentDbContext>().Context;
        return await OnceCommit.ExecuteAsync(context, options, once =>
        {
            ThrowIfUnsaved(db, "They would stay pending if the function were skipped. Make them inside the function");
            if (!ContextFence.IsRequired(database))
                return RunAsync(cancellationToken);

            if (ContextFence.HasTransaction(database))
            {
                throw new InvalidOperationException(
                    $"{nameof(CommitOnceAsync)} begins and commits its own transaction, but the context already has " +
                    "one. Remove that transaction or TransactionScope, and move its writes into the function.");
            }

            var work = new DelegateWork<bool>(db, RunAsync);
            return new FencedExecution<bool>(db, context.Term, options.Fence, work, once).RunAsync(cancellationToken);

            async Task<bool> RunAsync(CancellationToken token)
            {
                await once.RunAsync(operation, token);
                ThrowIfUnsaved(db, "The work would be recorded without them. Call SaveChangesAsync in the function");
                return true;
            }
        });
    }

    private static void ThrowIfUnsaved(DbContext context, string remedy)
    {
        if (context.ChangeTracker.HasChanges())
        {
            throw new InvalidOperationException(
                $"{nameof(CommitOnceAsync)} has found unsaved changes in {context.GetType().Name}, and has committed " +
                $"nothing. {remedy}.");
        }
    }
}
