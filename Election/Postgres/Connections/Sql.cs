using System.Data;
using System.Globalization;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Short ways to ask the server. Values are positional, <c>$1</c> first; statements that are sent together are one transaction.</summary>
internal static class Sql
{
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

    /// <summary>Until it is woken, it is time, or the server says something. A read is pending, so the end of the session is answered at once, with its reason.</summary>
    public static async Task<Exception?> IdleAsync(this NpgsqlConnection connection, Wake wake, long until)
    {
        var woken = wake.WaitUntilAsync(until).AsTask();
        if (woken.IsCompleted)
            return null;
        using var enough = new CancellationTokenSource();
        var read = connection.State == ConnectionState.Open ? connection.WaitAsync(enough.Token) : Task.FromException(new NpgsqlException("the session has ended"));
        if (await Task.WhenAny(woken, read) == read)
            wake.Set();
        else
            enough.Cancel(); // Only the read; the session stays as it is.
        await Task.WhenAll(woken, read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.Exception?.InnerException;
    }

    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>As the value of a setting: rounded up, and never 0, which would mean no limit.</summary>
    public static string Milliseconds(TimeSpan duration) => Math.Max(1, (long)Math.Ceiling(duration.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);

    /// <summary>Rounded up, and never 0.</summary>
    public static int Seconds(TimeSpan duration) => Math.Max(1, (int)Math.Ceiling(duration.TotalSeconds));
}
