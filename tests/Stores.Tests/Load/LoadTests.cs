using System.Globalization;
using AspireElection.Faults;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Load;

/// <summary>Many candidates, and many elections: one leader each, handed over and taken over, with few requests.</summary>
[Collection(FaultTestsAlone.Name)]
public sealed class LoadTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ChangeLimit = TimeSpan.FromSeconds(60);

    private readonly Dictionary<(string Election, string Node, long Term), CrowdReign> _reigns = [];

    [Fact, FullTier]
    public async Task A_thousand_candidates_in_one_election_on_redis()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 4, elections: 1, candidates: 250, Lease * 2, () => RequestsOfRedisAsync(server));
    }

    [Fact, FullTier]
    public async Task Two_thousand_elections_in_one_process_on_redis()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 2, elections: 2000, candidates: 1, Lease, () => RequestsOfRedisAsync(server));
    }

    [Fact, FullTier]
    public async Task Two_hundred_candidates_in_one_election_on_postgres()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await RunAsync("postgres", server, processes: 2, elections: 1, candidates: 100, Lease, () => RequestsOfPostgresAsync(server));
    }

    [Fact, FullTier]
    public async Task Five_hundred_elections_in_one_process_on_postgres()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await RunAsync("postgres", server, processes: 2, elections: 500, candidates: 1, Lease, () => RequestsOfPostgresAsync(server));
    }

    private async Task RunAsync(
        string store, RealServer server, int processes, int elections, int candidates, TimeSpan lease, Func<Task<long>> requests)
    {
        var crowds = new List<CrowdProcess>();
        try
        {
            var began = RunClock.Now;
            for (var i = 1; i <= processes; i++)
                crowds.Add(new CrowdProcess($"p{i}", store, ConnectionOf(server), elections, candidates, lease));
            await Task.WhenAll(crowds.Select(c => c.StandsAsync(StartLimit)));
            await UntilAllLedAsync(crowds, elections, StartLimit);
            Say($"{store}: {elections} elections, {processes * candidates} candidates each: all led after", RunClock.Now - began);

            await QuietAsync(server, crowds, elections, elections * processes * candidates, lease, requests);

            began = RunClock.Now;
            await (await MostLeadingAsync(crowds)).ResignAsync(ChangeLimit);
            await UntilAllLedAsync(crowds, elections, ChangeLimit);
            Say("resigned and all led again after", RunClock.Now - began);

            var most = await MostLeadingAsync(crowds);
            await ReportAsync(crowds);
            var killed = most.Kill();
            crowds.Remove(most);
            await UntilAllLedAsync(crowds, elections, ChangeLimit);
            Say("the process with most leaders was killed and all led again after", RunClock.Now - killed);

            await ReportAsync(crowds);
            output.WriteLine($"processes: {string.Join("; ", crowds.Select(c => c.Size))}");
            await most.DisposeAsync();
            Check(elections);
        }
        finally
        {
            foreach (var crowd in crowds)
                await crowd.DisposeAsync();
        }
    }

    /// <summary>Nothing changes for a lease, and nobody asks more than it has to.</summary>
    private async Task QuietAsync(RealServer server, List<CrowdProcess> crowds, int elections, int candidates, TimeSpan lease, Func<Task<long>> requests)
    {
        // Those that came last have still to find their place, and all others to hear of them.
        await Wait.UntilAsync(async () => (await Task.WhenAll(crowds.Select(c => c.MembersAsync()))).Min() >= candidates / elections, "everybody knows everybody", within: StartLimit);
        await ReportAsync(crowds);
        var before = (Terms: _reigns.Count, Requests: await requests());
        await Task.Delay(lease);
        var perLease = await requests() - before.Requests;
        // Redis: a heartbeat of each candidate, and half of one for the phase. PostgreSQL counts transactions: a heartbeat and the
        // cleaning of its pooled session, and each ten seconds a wait that ended and a look who holds the seat; and a session
        // that waits tells the statistics of what it did before, its start among it, only when that wait has ended.
        var most = candidates * (server is RedisServer ? 1.5 : 8) + elections * 6 + 50;
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {perLease:0} requests a lease in rest, at most {most:0} allowed"));
        Assert.True(perLease <= most, $"{perLease} requests a lease; at most {most}");
        await ReportAsync(crowds);
        Assert.True(_reigns.Count == before.Terms, string.Join('\n', _reigns.Values.Where(r => r.End != "leads").Take(20)));
    }

    private async Task ReportAsync(List<CrowdProcess> crowds)
    {
        foreach (var reign in (await Task.WhenAll(crowds.Select(c => c.ReportAsync()))).SelectMany(r => r))
            _reigns[(reign.Election, reign.Node, reign.Term)] = reign;
    }

    private static Task UntilAllLedAsync(List<CrowdProcess> crowds, int elections, TimeSpan limit) => Wait.UntilAsync(
        async () => (await Task.WhenAll(crowds.Select(c => c.CountAsync()))).Sum() == elections, "all elections are led", within: limit);

    private static async Task<CrowdProcess> MostLeadingAsync(List<CrowdProcess> crowds)
    {
        var counts = await Task.WhenAll(crowds.Select(async c => (Crowd: c, Count: await c.CountAsync())));
        return counts.MaxBy(c => c.Count).Crowd;
    }

    private void Check(int elections)
    {
        var elected = _reigns.Values.GroupBy(r => r.Election).ToList();
        Assert.Equal(elections, elected.Count);
        var violations = elected.SelectMany(e => RecordingOf(e).Violations().Select(v => $"{e.Key}: {v}")).ToList();
        Assert.True(violations is [], string.Join('\n', violations.Take(20)));
        // The first, one by a resign, one by a kill; some more where a seat was passed on in between. More would be flapping.
        output.WriteLine($"  {_reigns.Count} terms in all");
        Assert.True(_reigns.Count <= elections * 4 + 4, $"{_reigns.Count} terms in {elections} elections");
    }

    private static Recording RecordingOf(IEnumerable<CrowdReign> reigns)
    {
        var recording = new Recording();
        foreach (var reign in reigns.OrderBy(r => r.First))
        {
            recording.Answered(reign.Node, reign.First, reign.First, reign.Term, leads: true);
            if (reign.Last > reign.First)
                recording.Answered(reign.Node, reign.Last, reign.Last, reign.Term, leads: true);
        }

        return recording;
    }

    /// <summary>The sessions of the candidates come on top of those of the pool.</summary>
    private static string ConnectionOf(RealServer server) =>
        server is PostgresServer ? server.ConnectionString + ";Maximum Pool Size=20" : server.ConnectionString;

    /// <summary>Requests of clients, not the commands within scripts.</summary>
    private static async Task<long> RequestsOfRedisAsync(RedisServer server)
    {
        using var client = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",allowAdmin=true");
        var text = (string)(await client.GetDatabase().ExecuteAsync("INFO", "commandstats"))!;
        return text.Split('\n')
            .Where(line => line.StartsWith("cmdstat_evalsha:", StringComparison.Ordinal) || line.StartsWith("cmdstat_eval:", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split("calls=")[1].Split(',')[0], CultureInfo.InvariantCulture));
    }

    /// <summary>Each request of a client is a transaction of its own.</summary>
    private static async Task<long> RequestsOfPostgresAsync(PostgresServer server) =>
        (long)(await server.QueryAsync("SELECT (xact_commit + xact_rollback)::bigint FROM pg_stat_database WHERE datname = current_database()"))!;

    private void Say(string what, TimeSpan after) =>
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what} {after.TotalSeconds:0.00} s"));
}
