using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>A dedicated PostgreSQL server that the nodes access with an unprivileged role.</summary>
internal sealed class PostgresTestbed(bool failoverOnDisconnect = false) : Testbed
{
    public const string Role = "node";

    public const string WithFailoverOnDisconnect = "postgres, FailoverOnDisconnect=true";

    private const string SetUp = $"""
        CREATE ROLE {Role} LOGIN PASSWORD 'node';
        GRANT CREATE, USAGE ON SCHEMA public TO {Role};
        CREATE TABLE register (number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, token bigint NOT NULL);
        GRANT ALL ON register TO {Role};
        CREATE TABLE gate ();
        GRANT ALL ON gate TO {Role}
        """;

    private readonly PostgresServer _server = new();
    private NpgsqlDataSource? _source;
    private NpgsqlConnection? _gate;
    private long _lastReadNumber;

    public override string Store => "postgres";

    public override RealServer Server => _server;

    public override bool FailsOverOnDisconnect => failoverOnDisconnect;

    public override string Flags =>
        failoverOnDisconnect ? "--replace-dead false --replace-disconnected true" : string.Empty;

    public NpgsqlDataSource Admin => _source!;

    public override async Task StartAsync()
    {
        await _server.StartAsync();
        _source = NpgsqlDataSource.Create(_server.ConnectionString + ";Timeout=15;Command Timeout=15");
        await using var set = _source.CreateCommand(SetUp);
        await set.ExecuteNonQueryAsync();
        _gate = new NpgsqlConnection(_server.ConnectionString + ";Pooling=false");
        await _gate.OpenAsync();
        await using var close = new NpgsqlCommand("BEGIN; LOCK TABLE gate", _gate);
        await close.ExecuteNonQueryAsync();
    }

    /// <summary>
    /// Releases the lock on the table <c>gate</c>. Statements that lock it block until this call or a server restart.
    /// </summary>
    public Task OpenGateAsync() => _gate!.CloseAsync();

    public override IEnumerable<string> Variables(int port) =>
    [
        $"ConnectionStrings__postgres={ConnectionStringFor(port)}",
        $"{FaultNodes.Variables.Register}=postgres:{ConnectionStringFor(_server.Port)}",
    ];

    public override async Task<IReadOnlyList<long>> ReadRegisterAsync()
    {
        await using var command =
            Admin.CreateCommand("SELECT number, token FROM register WHERE number > $1 ORDER BY number LIMIT 10000");
        command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = _lastReadNumber });
        await using var reader = await command.ExecuteReaderAsync();
        var tokens = new List<long>();
        while (await reader.ReadAsync())
        {
            _lastReadNumber = reader.GetInt64(0);
            tokens.Add(reader.GetInt64(1));
        }

        return tokens;
    }

    public override bool IsUnavailable(Exception exception) =>
        exception is NpgsqlException or TimeoutException or OperationCanceledException or ObjectDisposedException;

    public override async Task<bool> AreFollowersWaitingAsync(int count) =>
        await QueryAsync<long>("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted") >= count;

    public async Task<T> QueryAsync<T>(string sql)
    {
        await using var command = Admin.CreateCommand(sql);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(new PostgresStore(ConnectionStringFor(_server.Port), BootClock.Instance));

    public override async ValueTask DisposeAsync()
    {
        if (_gate is not null)
            await _gate.DisposeAsync();
        if (_source is not null)
            await _source.DisposeAsync();
        await _server.DisposeAsync();
    }

    private static string ConnectionStringFor(int port) =>
        $"Host=127.0.0.1;Port={port};Username={Role};Password=node;Database=election";
}
