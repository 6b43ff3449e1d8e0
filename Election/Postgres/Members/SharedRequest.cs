using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Combines concurrent calls from the elections of a process into one request to the server. A call joins the current
/// request for as long as that request is waiting for a connection.
/// </summary>
internal sealed class SharedRequest<TItem, TRow>(
    PooledStatements pool,
    Func<List<TItem>, NpgsqlBatchCommand[]> statements,
    Func<NpgsqlDataReader, TRow> readRow,
    Func<TRow, string> electionOf)
{
    private readonly Lock _gate = new();
    private Request? _pending;

    /// <summary>
    /// Adds an item to the pending shared request and returns the rows for all of its callers, grouped by election.
    /// </summary>
    public async ValueTask<ILookup<string, TRow>> QueryAsync(TItem item, CancellationToken cancellationToken)
    {
        Request request;
        lock (_gate)
        {
            request = _pending ??= new Request();
            request.Items.Add(item);
            request.WaiterCount++;
            request.Response ??= Task.Run(() => SendAsync(request), CancellationToken.None);
        }

        try
        {
            return await request.Response.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            Abandon(request);
            throw;
        }
    }

    private async Task<ILookup<string, TRow>> SendAsync(Request request)
    {
        try
        {
            return (await pool.QueryAsync(() => statements(Close(request)), readRow, request.Abandoned.Token))
                .ToLookup(electionOf);
        }
        finally
        {
            Close(request);
            // An abandoned request ends as canceled, so that its exception does not go unobserved.
            request.Abandoned.Token.ThrowIfCancellationRequested();
        }
    }

    private List<TItem> Close(Request request)
    {
        lock (_gate)
            _pending = _pending == request ? null : _pending;
        return request.Items;
    }

    /// <summary>Removes one caller from the shared request, and cancels the request if no caller is left.</summary>
    private void Abandon(Request request)
    {
        lock (_gate)
        {
            if (--request.WaiterCount > 0)
                return;
            _pending = _pending == request ? null : _pending;
        }

        _ = request.Abandoned.CancelAsync();
    }

    private sealed class Request
    {
        public List<TItem> Items { get; } = [];

        public int WaiterCount { get; set; }

        public Task<ILookup<string, TRow>>? Response { get; set; }

        /// <summary>
        /// Cancels the shared request. Never disposed, because the last caller may cancel just as the response arrives.
        /// </summary>
        public CancellationTokenSource Abandoned { get; } = new();
    }
}
