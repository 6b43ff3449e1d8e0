using System.Globalization;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Helpers for running SQL. Parameters are positional, starting at <c>$1</c>. Statements that are sent together run in
/// one transaction.
/// </summary>
internal static class Sql
{
    /// <summary>
    /// Lets the current transaction commit without waiting for the disk or a standby. It is never set for a session:
    /// another client that inherited it from a pooler could lose committed data.
    /// </summary>
    public const string AsynchronousCommit = "set_config('synchronous_commit', 'off', true)";

    public static NpgsqlBatchCommand Command(string text, params ReadOnlySpan<object> values) =>
        new NpgsqlBatchCommand(text).WithParameters(values);

    /// <summary>
    /// Creates a statement whose first four parameters identify the writer: election, fencing token, node ID and
    /// incarnation.
    /// </summary>
    public static NpgsqlBatchCommand ForTerm(Term term, string text, params ReadOnlySpan<object> values) =>
        Command(text, [term.Election, term.Token, term.Candidate.NodeId, term.Candidate.Incarnation, .. values]);

    /// <summary>Sets the parameter values. A prepared statement stays prepared.</summary>
    public static NpgsqlBatchCommand WithParameters(
        this NpgsqlBatchCommand statement, params ReadOnlySpan<object> values)
    {
        for (var i = 0; i < values.Length; i++)
            (i < statement.Parameters.Count
                ? statement.Parameters[i]
                : statement.Parameters.Add(new NpgsqlParameter())).Value = values[i];
        return statement;
    }

    /// <summary>Projects one value from each row into an array parameter for <c>unnest</c>.</summary>
    public static object Column<TRow, T>(this IEnumerable<TRow> rows, Func<TRow, T> value) =>
        rows.Select(value).ToArray();

    /// <summary>
    /// Creates a batch. If <paramref name="separateTransactions"/> is true, each statement runs in a separate
    /// transaction, even if the previous one failed.
    /// </summary>
    public static NpgsqlBatch Batch(
        this NpgsqlConnection connection, NpgsqlBatchCommand[] statements, bool separateTransactions = false)
    {
        var batch = new NpgsqlBatch(connection) { EnableErrorBarriers = separateTransactions };
        Array.ForEach(statements, batch.BatchCommands.Add);
        return batch;
    }

    /// <summary>Runs the statements and returns the first value of the result, or null if there are no rows.</summary>
    public static async Task<object?> RunAsync(
        this NpgsqlConnection connection, NpgsqlBatchCommand[] statements, CancellationToken cancellationToken)
    {
        await using var batch = connection.Batch(statements);
        return await batch.RunAsync(cancellationToken);
    }

    /// <summary>Runs the statements and returns the rows of the first result set.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        this NpgsqlConnection connection,
        NpgsqlBatchCommand[] statements,
        Func<NpgsqlDataReader, T> readRow,
        CancellationToken cancellationToken)
    {
        await using var batch = connection.Batch(statements);
        return await batch.QueryAsync(readRow, cancellationToken);
    }

    public static async Task<List<T>> ReadRowsAsync<T>(
        this NpgsqlDataReader reader, Func<NpgsqlDataReader, T> readRow, CancellationToken cancellationToken)
    {
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(readRow(reader));
        return rows;
    }

    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>
    /// Formats a duration for a server setting. The value is rounded up and is never 0, which would disable the limit.
    /// </summary>
    public static string Milliseconds(TimeSpan duration) =>
        Math.Max(1, (long)Math.Ceiling(duration.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);

    /// <summary>Converts a duration to whole seconds, rounded up and at least 1.</summary>
    public static int Seconds(TimeSpan duration) => Math.Max(1, (int)Math.Ceiling(duration.TotalSeconds));
}
