using System.Collections.Concurrent;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Postgres.SharedSessions;

/// <summary>
/// Runs two stores with 500 candidates each, as a user with the connection limit of a default server.
/// </summary>
[Collection(SharedSessionsPostgres.Name), Suite(TestSuite.Timing)]
public sealed class ManyElectionsTests(PostgresServer server, ITestOutputHelper output) : SharedSessionFacts(server)
{
    private const int Count = 500;

    /// <summary>
    /// The connections that a default server allows ordinary users: 100, minus those reserved for administrators.
    /// </summary>
    private const int Connections = 97;

    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(3);

    private readonly List<Candidate> _candidates = [];
    private readonly ConcurrentDictionary<string, long> _becameLeaderAt = new();
    private readonly string _user = $"many_{Guid.NewGuid():N}";
    private int _peakConnections;
    private bool _created;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await Server.QueryAsync(
            $"CREATE ROLE {_user} LOGIN PASSWORD '{Server.Password}' CONNECTION LIMIT {Connections}");
        await Server.QueryAsync($"CREATE DATABASE {_user} OWNER {_user}");
        _created = true;
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_candidates.Select(c => c.StopAsync()));
        await base.DisposeAsync();
        if (!_created)
            return;
        await Server.QueryAsync($"DROP DATABASE {_user} WITH (FORCE)");
        await Server.QueryAsync($"DROP ROLE {_user}");
    }

    [Fact]
    public async Task Five_hundred_elections_fail_over_with_few_connections_and_without_split_brain()
    {
        var (proxyOfOne, proxyOfTwo, elections) = (CreateProxy(), CreateProxy(), Elections(Count));
        var startedAt = Clock.GetTimestamp();
        var one = Start(CreateStore(AsTestUser(Through(proxyOfOne))), elections, "node-1");
        await UntilAllLead(one);
        output.WriteLine($"{Count} elections of one process led after {Since(startedAt).TotalMilliseconds:0} ms");
        var two = Start(CreateStore(AsTestUser(Through(proxyOfTwo))), elections, "node-2");
        await UntilAllAreAwaited();

        using var stop = new CancellationTokenSource();
        var monitoring = Task.Factory.StartNew(
            () => MonitorForSplitBrain(one, two, stop.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var frozen = Clock.GetTimestamp();
        proxyOfOne.BlackHole();
        await UntilAllLead(two);
        Print("of a frozen process", frozen);
        proxyOfOne.Heal();
        await UntilAllAreAwaited();
        await stop.CancelAsync();
        var (checks, splitBrains) = await monitoring;
        output.WriteLine($"checked for split brain {checks} times");
        Assert.Empty(splitBrains);

        // A killed process no longer leads, although its objects stay alive in this test and may report otherwise.
        var killed = Clock.GetTimestamp();
        proxyOfTwo.Refuse();
        await UntilAllLead(one);
        Print("of a killed process", killed);
        Assert.True(
            _becameLeaderAt.Values.All(at => at < killed + LeaseDuration.ToTicksOf(Clock)),
            "The failover waited for a lease to expire.");
        output.WriteLine($"at most {_peakConnections} connections of {Connections}");
        Assert.InRange(_peakConnections, 1, 20);
    }

    private Candidate[] Start(PostgresStore store, string[] elections, string node)
    {
        var started = elections.Select(election =>
        {
            var options = new ElectionOptions { NodeId = node, LeaseDuration = LeaseDuration };
            options.WhileLeading.Add(_ =>
            {
                _becameLeaderAt[election] = Clock.GetTimestamp();
                return Task.CompletedTask;
            });
            return new Candidate(election, store, options);
        }).ToArray();
        _candidates.AddRange(started);
        foreach (var candidate in started)
            _ = candidate.StartAsync();
        return started;
    }

    /// <summary>
    /// Looks for elections with two leaders. A term that is no longer trusted never becomes trusted again. So if one
    /// node leads under the same term before and after the other is seen leading, both led at that instant.
    /// </summary>
    private static (long Checks, List<string> SplitBrains) MonitorForSplitBrain(
        Candidate[] one, Candidate[] two, CancellationToken stop)
    {
        var (checks, splitBrains) = (0L, new List<string>());
        while (!stop.IsCancellationRequested)
        {
            for (var n = 0; n < one.Length; n++, checks++)
            {
                if (one[n].Leadership is { } before && two[n].IsLeader && one[n].Leadership == before)
                    splitBrains.Add(one[n].Election);
            }

            Thread.Yield();
        }

        return (checks, splitBrains);
    }

    private Task UntilAllLead(Candidate[] candidates) => Until(
        async () =>
        {
            var connections =
                await QueryScalarAsync<long>("SELECT count(*) FROM pg_stat_activity WHERE usename = $1", _user);
            _peakConnections = Math.Max(_peakConnections, (int)connections);
            return candidates.All(c => c.IsLeader);
        },
        "one process leads all elections");

    private Task UntilAllAreAwaited() => Until(
        async () => await CountAsync("""
            SELECT count(*) FROM election_waiters w JOIN pg_locks l ON l.pid = w.backend_pid
            WHERE l.granted AND l.objsubid = 2 AND l.objid::bigint = w.presence
            """) == Count && await CountAsync("""
            SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database
            WHERE locktype = 'advisory' AND NOT granted AND datname = current_database()
            """) == 1,
        "the other process is queued for all leases and waits for one session");

    private void Print(string description, long since)
    {
        var times =
            _becameLeaderAt.Values.Select(at => (at - since) * 1000.0 / Clock.TimestampFrequency).Order().ToList();
        output.WriteLine(
            $"{Count} leases {description} failed over: first after {times[0]:0} ms, median {times[Count / 2]:0} ms, " +
            $"last {times[^1]:0} ms");
    }

    private async Task<long> CountAsync(string sql)
    {
        try
        {
            return (long)(await Server.QueryAsync(sql, _user))!;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // The waiters table does not exist until the first candidate creates it.
            return 0;
        }
    }

    private string AsTestUser(string connectionString) =>
        new NpgsqlConnectionStringBuilder(connectionString) { Username = _user, Database = _user }.ConnectionString;
}
