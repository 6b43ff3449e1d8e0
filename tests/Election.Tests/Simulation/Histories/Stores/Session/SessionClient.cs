using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The PostgreSQL store of one process. The lease and observation code is real; only its statements are simulated and
/// sent over the simulated connection.
/// </summary>
internal sealed class SessionClient : StoreClient, ISeatServer
{
    private readonly SessionServer _server;
    private readonly PostgresSeats _seats;
    private readonly List<SeatEnd> _open = [];
    private readonly HashSet<int> _ended = [];
    private readonly PostgresObservation _observation;
    private readonly Observations _observers;

    public SessionClient(SessionServer server, Connection connection)
        : base(connection, () => server.Tables.MembersOf(History.Election), () => server.Tables.Ledger, () => server.UtcNow)
    {
        _server = server;
        var errors = new PostgresErrors("Host=simulated;Username=sim");
        _seats = new PostgresSeats(this, errors, Clock, connection.Host.Threads);
        _observation = new PostgresObservation(() => Listening = new ListeningEnd(this, server), errors, Clock, connection.Host.Threads);
        _observers = new Observations(Kind, _observation.WatchOf);
        connection.Broke += ConnectionBroke;
    }

    public override string Kind => "postgres";

    public Connection Owner => Connection;

    /// <summary>Whether the server has an open listening session for this client.</summary>
    public bool Listens { get; set; }

    public ListeningEnd? Listening { get; private set; }

    public override ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        _seats.AcquireAsync(candidacy, cancellationToken);

    public override ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        _seats.RenewAsync(term, leaseDuration, cancellationToken);

    public override ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) => _seats.ReleaseAsync(term);

    public override async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken) =>
        await AskAsync("heartbeat", () => _server.Tables.MembersOf(self.Election).Beat(self, _server.UtcNow), LongestWait, cancellationToken);

    public override async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        await AskAsync("list", () => _server.Tables.MembersOf(election).List(), LongestWait, cancellationToken);

    public override async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        await AskAsync("leave", () => _server.Tables.MembersOf(election).Remove(id), LongestWait, cancellationToken);

    public override IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observers.ObserveAsync(election, cancellationToken);

    public async Task<ISeatSession> OpenAsync(Candidacy first, CancellationToken cancellationToken)
    {
        // Npgsql times out after 15 s, but concurrent requests use separate connections and would find the network
        // healed. The shorter timeout models that.
        var backend = await MappedAsync(AskAsync(
            "open a session", () => _server.Open(this), _server.Lease, cancellationToken, late: backend => _ = CloseAsync(backend)));
        var end = new SeatEnd(this, _server, backend, first.LeaseDuration);
        _open.Add(end);
        // The session may have ended before the response to its opening arrived.
        if (_ended.Contains(end.Pid) || !Connection.IsUp)
            end.End();
        return end;
    }

    public void Listen(Action<string> free) => _observation.Listen(free);

    public Task LongerLeaseAsync(Term term, TimeSpan lease, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The simulation never increases the lease duration.");

    /// <summary>Handles the notification that the server ended a session.</summary>
    public void HearEnded(int pid)
    {
        _ended.Add(pid);
        _open.Find(e => e.Pid == pid)?.End();
    }

    public Task<T> AskBoundedAsync<T>(string what, Action<IAnswer<T>> atServer, TimeSpan bound, CancellationToken cancellationToken) =>
        AskAsync(what, atServer, bound, cancellationToken);

    public void Close(SeatEnd end, Backend backend)
    {
        if (_open.Remove(end))
            _ = CloseAsync(backend);
    }

    private static async Task<T> MappedAsync<T>(Task<T> asked)
    {
        try
        {
            return await asked;
        }
        catch (StoreUnavailableException unanswered)
        {
            throw new NpgsqlException(unanswered.Message, unanswered);
        }
    }

    private async Task CloseAsync(Backend backend)
    {
        try
        {
            await AskAsync("close a session", () => _server.Close(backend), LongestWait, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The server ends the session after its idle timeout.
        }
    }

    private void ConnectionBroke()
    {
        foreach (var end in _open.ToArray())
            end.End();
        Listening?.End();
    }
}
