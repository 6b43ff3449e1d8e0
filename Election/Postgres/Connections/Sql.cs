using System.Globalization;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Short ways to ask the server. Values are positional, <c>$1</c> first; statements that are sent together are one transaction.</summary>
internal static class Sql
{
    /// <summary>
    /// Lets the current transaction commit without waiting for the disk or a standby. It is never set for a session:
    /// another client that inherited it from a pooler could lose committed data.
    /// </summary>
    public const string AsynchronousCommit = "set_config('synchronous_commit', 'off', true)";

    public static NpgsqlBatchCommand Of(string text, params ReadOnlySpan<object> values) => new NpgsqlBatchCommand(text).With(values);

    /// <summary>The first four values say who writes: election, token, node, incarnation.</summary>
    public static NpgsqlBatchCommand Under(Term term, string text, params ReadOnlySpan<object> values) =>
        Of(text, [term.Election, term.Token, term.Candidate.NodeId, term.Candidate.Incarnation, .. values]);

    /// <summary>Sets the values; a statement that is prepared stays so.</summary>
    public static NpgsqlBatchCommand With(this NpgsqlBatchCommand statement, params ReadOnlySpan<object> values)
    {
        for (var i = 0; i < values.Length; i++)
            (i < statement.Parameters.Count ? statement.Parameters[i] : statement.Parameters.Add(new NpgsqlParameter())).Value = values[i];
        return statement;
    }

    /// <summary>One value of each row, for <c>unnest</c>.</summary>
    public static object Column<TRow, T>(this IEnumerable<TRow> rows, Func<TRow, T> value) => rows.Select(value).ToArray();

    /// <summary>Where <paramref name="apart"/>, each statement is a transaction of its own and runs even if the one before has failed.</summary>
    public static NpgsqlBatch Batch(this NpgsqlConnection connection, NpgsqlBatchCommand[] statements, bool apart = false)
    {
        var batch = new NpgsqlBatch(connection) { EnableErrorBarriers = apart };
        Array.ForEach(statements, batch.BatchCommands.Add);
        return batch;
    }

    /// <summary>The first value of the answer; null where it has no row.</summary>
    public static async Task<object?> RunAsync(this NpgsqlConnection connection, NpgsqlBatchCommand[] statements, CancellationToken cancellationToken)
    {
        await using var batch = connection.Batch(statements);
        return await batch.ExecuteScalarAsync(cancellationToken);
    }

    /// <summary>The rows of the first statement that answers with rows.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        this NpgsqlConnection connection, NpgsqlBatchCommand[] statements, Func<NpgsqlDataReader, T> row, CancellationToken cancellationToken)
    {
        await using var batch = connection.Batch(statements);
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return await reader.RowsAsync(row, cancellationToken);
    }

    public static async Task<List<T>> RowsAsync<T>(this NpgsqlDataReader reader, Func<NpgsqlDataReader, T> row, CancellationToken cancellationToken)
    {
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(row(reader));
        return rows;
    }

    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>As the value of a setting: rounded up, and never 0, which would mean no limit.</summary>
    public static string Milliseconds(TimeSpan duration) => Math.Max(1, (long)Math.Ceiling(duration.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);

    /// <summary>Rounded up, and never 0.</summary>
    public static int Seconds(TimeSpan duration) => Math.Max(1, (int)Math.Ceiling(duration.TotalSeconds));
}
