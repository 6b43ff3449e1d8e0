using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The client side of a session that holds leases. It reports failures as Npgsql does, and notices the end of the
/// session immediately while it is idle.
/// </summary>
internal sealed class SeatEnd(SessionClient client, SessionServer server, Backend backend, TimeSpan lease) : ISeatSession
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _answer = TimeSpan.FromSeconds(Sql.Seconds(lease));
    private Wake? _idle;

    public bool IsOpen { get; private set; } = true;

    public int Pid => backend.Pid;

    /// <summary>Marks the session as closed, because the server ended it or the client abandoned it.</summary>
    public void End()
    {
        IsOpen = false;
        _idle?.Set();
    }

    public Task<TakeAnswer[]> TakeAsync(IReadOnlyList<Wish> wishes) => AskAsync(
        wishes.Any(w => w.Candidacy.Election == History.Election) ? "acquire the lease" : "acquire side leases", done => server.Take(backend, wishes, done, lease));

    public async Task GiveBackAsync(IReadOnlyList<HeldSeat> seats, bool isLast) =>
        await AskAsync("release leases", done => server.GiveBack(backend, seats, isLast, done));

    public async Task TellAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections) =>
        await AskAsync("notify", _ => server.Tell(backend, waiters, elections));

    public Task<bool> BeatAsync(TimeSpan lease) => AskAsync("keep alive", done => done == 1 && server.Beat(backend, lease));

    public Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting) => AskAsync<bool>(
        "wait for the holder", s_longestWait + s_slack, answer => server.Wait(backend, holder, [.. waiting.Select(c => c.Election)], s_longestWait, answer));

    public async Task<Exception?> IdleAsync(Wake wake, long until)
    {
        _idle = wake;
        if (IsOpen)
            await wake.WaitUntilAsync(until);
        _idle = null;
        return IsOpen ? null : new NpgsqlException("the server ended the session");
    }

    public void Abort()
    {
        End();
        client.Close(this, backend);
    }

    public ValueTask DisposeAsync()
    {
        Abort();
        return ValueTask.CompletedTask;
    }

    private Task<T> AskAsync<T>(string what, Func<double, T> statement) =>
        AskAsync<T>(what, _answer, given => server.Run(backend, lease / 2, given, statement));

    private async Task<T> AskAsync<T>(string what, TimeSpan bound, Action<IAnswer<T>> atServer)
    {
        if (!IsOpen)
            throw new NpgsqlException("the session has ended");
        try
        {
            return await client.AskBoundedAsync<T>(
                what,
                given =>
                {
                    if (backend.IsOpen)
                        atServer(given);
                    else
                        given.Refuse(new NpgsqlException("the session has ended"));
                },
                bound,
                CancellationToken.None);
        }
        catch (StoreUnavailableException unanswered)
        {
            // A session is unusable after a statement received no response.
            End();
            throw new NpgsqlException(unanswered.Message, unanswered);
        }
        catch (NpgsqlException exception) when (exception is not PostgresException)
        {
            End();
            throw;
        }
    }
}
