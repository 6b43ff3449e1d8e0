using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The PostgreSQL store of one process. The lease and observation code is real; only its statements are simulated and
/// sent over the simulated connection.
/// </summary>
internal sealed class SessionClient : StoreClient, ILeaseServer
{
    private readonly SessionServer _server;
    private readonly PostgresLeases _leases;
    private readonly List<SimulatedLeaseSession> _open = [];
    private readonly HashSet<int> _ended = [];
    private readonly PostgresObservation _observation;
    private readonly Observations _observers;

    public SessionClient(SessionServer server, Connection connection)
        : base(connection, server.Tables.MembersOf, server.Tables.LedgerOf, () => server.UtcNow)
    {
        _server = server;
        Capabilities = new() { MaxPartitions = PartitionElections.MaxPartitions };
        var errors = new PostgresErrors("Host=simulated;Username=sim");
        var serverClock = new ServerClock(Clock);
        _leases = new PostgresLeases(this, errors, serverClock, Clock, connection.Host.Threads);
        _observation = new PostgresObservation(
            () => Listening = new SimulatedListeningSession(this, server),
            errors,
            serverClock,
            Clock,
            connection.Host.Threads);
        _observers = new Observations(Kind, _observation.CreateWatch);
        connection.Disconnected += OnDisconnected;
    }

    public override string Kind => "postgres";

    public Connection Owner => Connection;

    /// <summary>Whether the server has an open LISTEN session for this client.</summary>
    public bool IsListening { get; set; }

    /// <summary>When a response first showed this process the server's time.</summary>
    public long FirstSawTimeAt { get; private set; } = long.MaxValue;

    public SimulatedListeningSession? Listening { get; private set; }

    public override ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        _leases.AcquireAsync(candidacy, cancellationToken);

    public override ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        _leases.RenewAsync(term, leaseDuration, cancellationToken);

    public override ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) =>
        _leases.ReleaseAsync(term, cancellationToken);

    public override IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observers.ObserveAsync(election, cancellationToken);

    public async Task<ILeaseSession> OpenAsync(Candidacy first, CancellationToken cancellationToken)
    {
        // Npgsql times out after 15 s, but concurrent requests use separate connections and would find the network
        // healed. Timing out after one lease duration models that.
        var backend = await WithNpgsqlErrorsAsync(RequestAsync(
            "open a session",
            () => _server.Open(this),
            _server.LeaseDuration,
            cancellationToken,
            onLateResponse: backend => _ = CloseAsync(backend)));
        var session = new SimulatedLeaseSession(this, _server, backend, first.LeaseDuration);
        _open.Add(session);
        // The database session may have ended before the response to the open request arrived.
        if (_ended.Contains(session.Pid) || !Connection.IsUp)
            session.End();
        return session;
    }

    public void Listen(Action<string> onReleased) => _observation.Listen(onReleased);

    public Task VacateAsync(Term term, CancellationToken cancellationToken) =>
        RequestAsync("vacate", () => _server.Vacate(term), RequestTimeout, cancellationToken);

    public void OnServerTime() => FirstSawTimeAt = Math.Min(FirstSawTimeAt, _server.History.Time.Now);

    public Task ExtendLeaseDurationAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never increases the lease duration.");

    /// <summary>Handles the notification that the server ended a session.</summary>
    public void OnSessionEnded(int pid)
    {
        _ended.Add(pid);
        _open.Find(e => e.Pid == pid)?.OnEndedByServer();
    }

    public Task<T> RequestWithTimeoutAsync<T>(
        string operation, Action<IResponder<T>> atServer, TimeSpan timeout, CancellationToken cancellationToken) =>
        RequestAsync(operation, atServer, timeout, cancellationToken);

    public void Close(SimulatedLeaseSession session, Backend backend)
    {
        if (_open.Remove(session))
            _ = CloseAsync(backend);
    }

    private static async Task<T> WithNpgsqlErrorsAsync<T>(Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (StoreUnavailableException exception)
        {
            throw new NpgsqlException(exception.Message, exception);
        }
    }

    private async Task CloseAsync(Backend backend)
    {
        try
        {
            await RequestAsync("close a session", () => _server.Close(backend), RequestTimeout, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // If the close request fails, the server ends the session after its idle timeout.
        }
    }

    private void OnDisconnected()
    {
        foreach (var session in _open.ToArray())
            session.End();
        Listening?.End();
    }
}
