using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Combines concurrent calls from the elections of a process into one request to the server. A call joins the current
/// request for as long as that request is waiting for a connection.
/// </summary>
internal sealed class SharedRequest<TAsked, TRow>(
    PooledStatements pool, Func<List<TAsked>, NpgsqlBatchCommand[]> statements, Func<NpgsqlDataReader, TRow> row, Func<TRow, string> electionOf)
{
    private readonly Lock _gate = new();
    private Request? _open;

    /// <summary>
    /// Adds an item to the current request and returns the rows for all of its callers, grouped by election.
    /// </summary>
    public async ValueTask<ILookup<string, TRow>> AskAsync(TAsked asked, CancellationToken cancellationToken)
    {
        Request request;
        lock (_gate)
        {
            request = _open ??= new Request();
            request.Asked.Add(asked);
            request.Waiting++;
            request.Answer ??= Task.Run(() => SendAsync(request), CancellationToken.None);
        }

        try
        {
            return await request.Answer.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            GiveUp(request);
            throw;
        }
    }

    private async Task<ILookup<string, TRow>> SendAsync(Request request)
    {
        try
        {
            return (await pool.QueryAsync(() => statements(Close(request)), row, request.GivenUp.Token)).ToLookup(electionOf);
        }
        finally
        {
            Close(request);
            // An abandoned request ends as canceled, so that its exception does not go unobserved.
            request.GivenUp.Token.ThrowIfCancellationRequested();
        }
    }

    private List<TAsked> Close(Request request)
    {
        lock (_gate)
            _open = _open == request ? null : _open;
        return request.Asked;
    }

    /// <summary>Removes one caller from the request, and cancels the request if no caller is left.</summary>
    private void GiveUp(Request request)
    {
        lock (_gate)
        {
            if (--request.Waiting > 0)
                return;
            _open = _open == request ? null : _open;
        }

        _ = request.GivenUp.CancelAsync();
    }

    private sealed class Request
    {
        public List<TAsked> Asked { get; } = [];

        public int Waiting { get; set; }

        public Task<ILookup<string, TRow>>? Answer { get; set; }

        /// <summary>Never disposed, because the last caller may cancel just as the response arrives.</summary>
        public CancellationTokenSource GivenUp { get; } = new();
    }
}
