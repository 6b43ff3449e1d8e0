using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The client side of a simulated PostgreSQL session that holds leases. It reports failures as Npgsql does, and notices
/// immediately that the server has ended the session, whether it is idle or waits for a response.
/// </summary>
internal sealed class SimulatedLeaseSession(
    SessionClient client, SessionServer server, Backend backend, TimeSpan leaseDuration) : ILeaseSession
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _commandTimeout = TimeSpan.FromSeconds(Sql.Seconds(leaseDuration));
    private readonly CancellationTokenSource _endedByServer = new();
    private WakeSignal? _idle;

    public bool IsOpen { get; private set; } = true;

    public int Pid => backend.Pid;

    /// <summary>The simulation has one thread, on which a busy pool delays only the leader loop.</summary>
    public SessionThread? Thread => null;

    public Task StartThreadAsync(TimeSpan renewPeriod) => Task.CompletedTask;

    public void UnblockThread() => throw new NotSupportedException("A simulated session has no thread.");

    /// <summary>Marks the session as closed, because the server ended it or the client abandoned it.</summary>
    public void End()
    {
        IsOpen = false;
        _idle?.Set();
    }

    /// <summary>Also fails the pending statement, which a hanging server may not have read yet.</summary>
    public void OnEndedByServer()
    {
        End();
        _endedByServer.Cancel();
    }

    public async Task<AcquireResponse> AcquireAsync(IReadOnlyList<AcquireRequest> requests, long trustedTime)
    {
        var response = await RequestAsync(
            requests.Any(w => w.Candidacy.Election == History.Election) ? "acquire the lease" : "acquire side leases",
            progress => server.Acquire(backend, requests, trustedTime, progress, leaseDuration));
        client.OnServerTime();
        return response;
    }

    public async Task ReleaseAsync(IReadOnlyList<HeldLease> leases, bool isLast) =>
        await RequestAsync("release leases", progress => server.Release(backend, leases, isLast, progress));

    public async Task PublishAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections) =>
        await RequestAsync("notify", _ => server.UpdateWaitersAndNotify(backend, waiters, elections));

    public Task<bool> HeartbeatAsync(TimeSpan leaseDuration) =>
        RequestAsync("keep alive", progress => progress == 1 && server.KeepAlive(backend, leaseDuration));

    public Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting) => RequestAsync<bool>(
        "wait for the holder",
        s_maxWait + s_slack,
        responder => server.Wait(backend, holder, [.. waiting.Select(c => c.Election)], s_maxWait, responder));

    public async Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until)
    {
        _idle = wakeSignal;
        if (IsOpen)
            await wakeSignal.WaitUntilAsync(until);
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

    private Task<T> RequestAsync<T>(string operation, Func<double, T> statement) =>
        RequestAsync<T>(operation, _commandTimeout, responder =>
            server.Run(backend, leaseDuration / 2, responder, statement));

    private async Task<T> RequestAsync<T>(string operation, TimeSpan timeout, Action<IResponder<T>> atServer)
    {
        if (!IsOpen)
            throw new NpgsqlException("the session has ended");
        try
        {
            return await client.RequestWithTimeoutAsync<T>(
                operation,
                responder =>
                {
                    if (backend.IsOpen)
                        atServer(responder);
                    else
                        responder.Reject(new NpgsqlException("the session has ended"));
                },
                timeout,
                _endedByServer.Token);
        }
        catch (OperationCanceledException)
        {
            throw new NpgsqlException("the session has ended");
        }
        catch (StoreUnavailableException timeoutError)
        {
            // A session is unusable after a statement received no response.
            End();
            throw new NpgsqlException(timeoutError.Message, timeoutError);
        }
        catch (NpgsqlException exception) when (exception is not PostgresException)
        {
            End();
            throw;
        }
    }
}
