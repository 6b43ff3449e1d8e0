using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Executes a batch asynchronously, or synchronously on a <see cref="SessionThread"/>. There, only the command timeout
/// ends a statement that has started, and a batch of several statements still needs the thread pool.
/// </summary>
internal static class BatchExecution
{
    /// <summary>Returns the first value of the result, or null if there are no rows.</summary>
    public static async Task<object?> RunAsync(this NpgsqlBatch batch, CancellationToken cancellationToken)
    {
        if (!SessionThread.IsRunningCall)
            return await batch.ExecuteScalarAsync(cancellationToken);

        cancellationToken.ThrowIfCancellationRequested();
        return batch.ExecuteScalar();
    }

    /// <summary>Returns the rows of the first result set.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        this NpgsqlBatch batch, Func<NpgsqlDataReader, T> readRow, CancellationToken cancellationToken)
    {
        if (SessionThread.IsRunningCall)
            return Query(batch, readRow, cancellationToken);

        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return await reader.ReadRowsAsync(readRow, cancellationToken);
    }

    private static List<T> Query<T>(
        NpgsqlBatch batch, Func<NpgsqlDataReader, T> readRow, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var reader = batch.ExecuteReader();
        var rows = new List<T>();
        while (reader.Read())
            rows.Add(readRow(reader));
        return rows;
    }
}
