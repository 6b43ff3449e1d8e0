using System.Data.Common;
using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Fencing;

public static partial class SqlFence
{
    /// <summary>
    /// Runs a function in a fenced transaction that commits once for the job's <see cref="JobContext.Occurrence"/>, or
    /// for the version of a run-once job. The transaction records that in the table <c>election_commits</c>. If the
    /// record exists, the function is not called.
    /// </summary>
    /// <param name="dataSource">The database to write to.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="operation">
    /// Writes through the transaction, and must not end it. It is called again by a later attempt if the transaction
    /// rolls back, so its other effects, such as an email, can happen more than once.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>True if this call has committed, or false if an earlier one had.</returns>
    /// <exception cref="StaleTermException">A newer term has written to the database.</exception>
    /// <exception cref="OperationCanceledException">
    /// The run was canceled. If that happened before the function returned, the transaction was rolled back.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// An argument is null or invalid, or the kind of database is not recognized.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The attempt has already used the name and key, an interval or manual job has no key, the occurrence is not newer
    /// than a pruned one, or a table is missing and could not be created.
    /// </exception>
    /// <exception cref="DbException">
    /// The database returned an error. The transaction may have committed, which the next call detects.
    /// </exception>
    public static Task<bool> CommitOnceAsync(
        this DbDataSource dataSource,
        JobContext context,
        Func<SqlFencedTransaction, CancellationToken, Task> operation,
        CancellationToken cancellationToken = default) =>
        dataSource.CommitOnceAsync(context, new CommitOnceOptions(), operation, cancellationToken);

    /// <inheritdoc cref="CommitOnceAsync(DbDataSource, JobContext, Func{SqlFencedTransaction, CancellationToken, Task},
    /// CancellationToken)"/>
    /// <param name="dataSource">The database to write to.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="options">The transaction's name, its key and the retention of its record.</param>
    /// <param name="operation">Writes through the transaction, and must not end it.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<bool> CommitOnceAsync(
        this DbDataSource dataSource,
        JobContext context,
        CommitOnceOptions options,
        Func<SqlFencedTransaction, CancellationToken, Task> operation,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(dataSource);
        await using var connection = dataSource.CreateConnection();
        return await connection.CommitOnceAsync(context, options, operation, cancellationToken);
    }

    /// <inheritdoc cref="CommitOnceAsync(DbDataSource, JobContext, Func{SqlFencedTransaction, CancellationToken, Task},
    /// CancellationToken)"/>
    /// <param name="connection">A connection without a transaction. A closed one is opened for the call.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="operation">Writes through the transaction, and must not end it.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static Task<bool> CommitOnceAsync(
        this DbConnection connection,
        JobContext context,
        Func<SqlFencedTransaction, CancellationToken, Task> operation,
        CancellationToken cancellationToken = default) =>
        connection.CommitOnceAsync(context, new CommitOnceOptions(), operation, cancellationToken);

    /// <inheritdoc cref="CommitOnceAsync(DbDataSource, JobContext, Func{SqlFencedTransaction, CancellationToken, Task},
    /// CancellationToken)"/>
    /// <param name="connection">A connection without a transaction. A closed one is opened for the call.</param>
    /// <param name="context">The context of the job's run.</param>
    /// <param name="options">The transaction's name, its key and the retention of its record.</param>
    /// <param name="operation">Writes through the transaction, and must not end it.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<bool> CommitOnceAsync(
        this DbConnection connection,
        JobContext context,
        CommitOnceOptions options,
        Func<SqlFencedTransaction, CancellationToken, Task> operation,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(operation);
        return await OnceCommit.ExecuteAsync(context, options, async once =>
        {
            await using var fenced =
                await SqlFencedTransaction.BeginAsync(connection, context.Term, options.Fence, once, cancellationToken);
            if (!once.IsNew)
                return;

            try
            {
                await once.RunAsync(token => operation(fenced, token), cancellationToken);
                await fenced.CommitAsOwnerAsync(cancellationToken);
            }
            catch (Exception failure) when (fenced.Explain(failure) is { } explained)
            {
                throw explained;
            }
        });
    }
}
