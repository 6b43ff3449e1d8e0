using System.Net.Http.Headers;
using AspireElection.History;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the transition history in which real workers record how each term started.</summary>
public sealed class TransitionsTests(PostgresServer postgres, RedisServer redis, ITestOutputHelper output)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>
{
    private const string AdminToken = "transitions-admin-token";
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(6);
    private static readonly string[] StepOrder = ["silence", "drain", "release", "grant", "first job"];

    [Theory]
    [InlineData("redis", "died")]
    [InlineData("redis", "disconnected")]
    [InlineData("redis", "expired")]
    [InlineData("postgres", "died")]
    [InlineData("postgres", "disconnected")]
    public async Task A_resignation_and_a_kill_are_recorded_with_their_reason_and_leaderless_time(
        string kind, string reason)
    {
        var election = $"transitions-{kind}-{reason}";
        using var connection = await ConnectionMultiplexer.ConnectAsync(redis.AdminConnectionString);
        await using IElectionStore store = kind == "redis"
            ? new RedisStore(connection, BootClock.Instance)
            : new PostgresStore(postgres.ConnectionString, BootClock.Instance);
        await using var processes = new WorkerProcesses();
        var workers = new Dictionary<string, WorkerProcess>();
        foreach (var id in (string[])["n1", "n2", "n3"])
            workers[id] = processes.Track(Start(
                kind,
                election,
                id,
                $"--replace-dead {reason == "died"} --replace-disconnected " +
                $"{reason == "disconnected"}"));
        await Task.WhenAll(processes.Select(p => p.WaitUntilListeningAsync()));
        await Wait.UntilAsync(async () => (await store.ListAsync(election, default)).Count == 3, "three members");
        var first = (await WaitForTransitionsAsync(store, election, 1))[0];
        Assert.Equal(
            ("first", 0, null, null), (first.Reason, first.PreviousTerm, first.PreviousNode, first.LeaderlessMs));

        await ResignAsync(workers[first.Node], election);
        var second = (await WaitForTransitionsAsync(store, election, 2))[1];
        // The resignation reason is written concurrently with the drain, so after an instant drain the transition may
        // be recorded as a plain release.
        Assert.Contains(second.Reason, (string[])["resigned", "released"]);
        Assert.Equal((first.Term, first.Node), (second.PreviousTerm, second.PreviousNode));
        AssertPlausible(second, "grant", "first job");

        await Task.WhenAll(workers.Values.Select(w => WaitForObservedTermAsync(w, second.Term)));
        var watchesConnection = kind == "redis" && reason == "disconnected";
        if (watchesConnection)
            await UntilSeenConnectedAsync(connection, election, second.Term);
        Signal.Send(workers[second.Node].Id, Signal.Kill);
        var third = (await WaitForTransitionsAsync(store, election, 3))[2];
        // The other follower may hand the lease to the successor before the successor itself detects the closed
        // connection.
        Assert.Contains(third.Reason, watchesConnection ? [reason, "released"] : (string[])[reason]);
        Assert.Equal((second.Term, second.Node), (third.PreviousTerm, third.PreviousNode));
        AssertPlausible(
            third, kind == "redis" && reason == "expired" ? ["silence", "grant", "first job"] : ["grant", "first job"]);
        Assert.NotEqual(second.Node, third.Node);
    }

    private void AssertPlausible(Transition transition, params string[] steps)
    {
        output.WriteLine(
            $"{transition.Reason}, leaderless {transition.LeaderlessMs} ms: " +
            $"{string.Join(", ", transition.Steps.Select(s => $"{s.Name} {s.Ms}"))}");
        var names = transition.Steps.Select(s => s.Name).ToList();
        Assert.Empty(steps.Except(names));
        Assert.Equal(StepOrder.Where(names.Contains), names);
        Assert.All(transition.Steps, s => Assert.InRange(s.Ms, 0, LeaseDuration.TotalMilliseconds * 5));
        Assert.InRange(transition.LeaderlessMs!.Value, double.Epsilon, LeaseDuration.TotalMilliseconds * 5);
        Assert.True(transition.Term > transition.PreviousTerm);
    }

    /// <summary>
    /// Waits until there are at least <paramref name="count"/> transitions and the last one includes its "first job"
    /// step.
    /// </summary>
    private static async Task<IReadOnlyList<Transition>> WaitForTransitionsAsync(
        IElectionStore store, string election, int count)
    {
        IReadOnlyList<Transition> all = [];
        await Wait.UntilAsync(
            async () =>
                (all = await Transition.ReadAllAsync(store, election, default)).Count >= count &&
                all[^1].Steps.Any(s => s.Name == "first job"),
            $"{count} transitions");
        return all;
    }

    /// <summary>
    /// Waits until the leader has been observed as connected, because otherwise it keeps its lease after a disconnect.
    /// The node that resigned may be the next candidate again, and renewals announce the next candidate to all nodes.
    /// </summary>
    private static async Task UntilSeenConnectedAsync(ConnectionMultiplexer connection, string election, long term)
    {
        var database = connection.GetDatabase();
        await Wait.UntilAsync(
            async () => await database.SortedSetLengthAsync($"election:{{{election}}}:line") == 2,
            "both followers are in the wait queue");
        var sequence = await ReadSequenceAsync();
        await Wait.UntilAsync(async () => await ReadSequenceAsync() >= sequence + 2, "two renewals");
        await connection.UntilSeenConnectedAsync(election, term);

        async Task<long> ReadSequenceAsync() =>
            (long)await database.HashGetAsync($"election:{{{election}}}:term", "seq");
    }

    private static async Task WaitForObservedTermAsync(WorkerProcess worker, long term)
    {
        using var http = new HttpClient();
        await Wait.UntilAsync(
            async () =>
                (await http.GetStringAsync($"{worker.Address}/election"))
                    .Contains($"\"term\":{term},\"since\"", StringComparison.Ordinal),
            "the worker observes the current leader");
    }

    private static async Task ResignAsync(WorkerProcess leader, string election)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{leader.Address}/election/{election}/resign");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", AdminToken);
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private WorkerProcess Start(string kind, string election, string id, string flags) => new(
        $"--store {kind} --lock-name {election} --node-id {id} --lease-duration {LeaseDuration.TotalSeconds}s {flags}",
        $"ConnectionStrings__{kind}={(kind == "redis" ? redis.ConnectionString : postgres.ConnectionString)}",
        $"ELECTION_ADMIN_TOKEN={AdminToken}");
}
