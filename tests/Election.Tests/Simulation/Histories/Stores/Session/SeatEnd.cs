using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The client's end of a session: it says of failures what Npgsql says, and is told of the end at once while it is idle.</summary>
internal sealed class SeatEnd(SessionClient client, SessionServer server, Backend backend, TimeSpan lease) : ISeatSession
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _answer = TimeSpan.FromSeconds(Sql.Seconds(lease));
    private Wake? _idle;

    public bool IsOpen { get; private set; } = true;

    public int Pid => backend.Pid;

    /// <summary>It has ended, on the server's side or because nothing more is to be expected of it.</summary>
    public void End()
    {
        IsOpen = false;
        _idle?.Set();
    }

    public Task<TakeAnswer[]> TakeAsync(IReadOnlyList<Wish> wishes) => AskAsync(
        wishes.Any(w => w.Candidacy.Election == History.Election) ? "take the seat" : "take seats", done => server.Take(backend, wishes, done, lease));

    public async Task GiveBackAsync(IReadOnlyList<HeldSeat> seats, bool isLast) =>
        await AskAsync("give back", done => server.GiveBack(backend, seats, isLast, done));

    public async Task TellAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections) =>
        await AskAsync("tell", _ => server.Tell(backend, waiters, elections));

    public Task<bool> BeatAsync(TimeSpan lease) => AskAsync("beat", done => done == 1 && server.Beat(backend, lease));

    public Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting) => AskAsync<bool>(
        "wait for an end", s_longestWait + s_slack, answer => server.Wait(backend, holder, [.. waiting.Select(c => c.Election)], s_longestWait, answer));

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
            // A statement without an answer leaves no session that could be used.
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
