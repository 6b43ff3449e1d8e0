using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// What the elections of a process ask at the same time goes to the server in one request: whoever asks while a connection is awaited joins in.
/// </summary>
internal sealed class SharedRequest<TAsked, TRow>(
    PooledStatements pool, Func<List<TAsked>, NpgsqlBatchCommand[]> statements, Func<NpgsqlDataReader, TRow> row, Func<TRow, string> electionOf)
{
    private readonly Lock _gate = new();
    private Request? _open;

    /// <summary>The rows of all who asked, by election.</summary>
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
            // No failure that nobody would look at.
            request.GivenUp.Token.ThrowIfCancellationRequested();
        }
    }

    private List<TAsked> Close(Request request)
    {
        lock (_gate)
            _open = _open == request ? null : _open;
        return request.Asked;
    }

    /// <summary>It ends when nobody waits for it any more.</summary>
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

        /// <summary>Never disposed, because the last may give up in the moment of the answer.</summary>
        public CancellationTokenSource GivenUp { get; } = new();
    }
}
