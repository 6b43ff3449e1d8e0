using System.Globalization;
using AspireElection.Faults;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Load;

/// <summary>
/// Checks that many candidates and elections keep one leader each through handover and failover, with few requests.
/// </summary>
[Collection(FaultTestsAlone.Name)]
public sealed class LoadTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ChangeLimit = TimeSpan.FromSeconds(60);

    private readonly Dictionary<(string Election, string Node, long Term), CrowdReign> _reigns = [];

    [Fact, FullTier]
    public async Task Redis_supports_1000_candidates_in_one_election()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 4, elections: 1, candidates: 250, Lease * 2, () => RequestsOfRedisAsync(server));
    }

    [Fact, FullTier]
    public async Task Redis_supports_2000_elections_in_one_process()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 2, elections: 2000, candidates: 1, Lease, () => RequestsOfRedisAsync(server));
    }

    [Fact, FullTier]
    public async Task Postgres_supports_200_candidates_in_one_election()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await RunAsync("postgres", server, processes: 2, elections: 1, candidates: 100, Lease, () => RequestsOfPostgresAsync(server));
    }

    [Fact, FullTier]
    public async Task Postgres_supports_500_elections_in_one_process()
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
            Say($"{store}: {elections} elections, {processes * candidates} candidates each: every election had a leader after", RunClock.Now - began);

            await QuietAsync(server, crowds, elections, elections * processes * candidates, lease, requests);

            began = RunClock.Now;
            await (await MostLeadingAsync(crowds)).ResignAsync(ChangeLimit);
            await UntilAllLedAsync(crowds, elections, ChangeLimit);
            Say("handover of the resigned leaders took", RunClock.Now - began);

            var most = await MostLeadingAsync(crowds);
            await ReportAsync(crowds);
            var killed = most.Kill();
            crowds.Remove(most);
            await UntilAllLedAsync(crowds, elections, ChangeLimit);
            Say("failover of the process with the most leaders took", RunClock.Now - killed);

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

    /// <summary>
    /// Asserts that no leader changes for one lease duration, and that the request count stays within its budget.
    /// </summary>
    private async Task QuietAsync(RealServer server, List<CrowdProcess> crowds, int elections, int candidates, TimeSpan lease, Func<Task<long>> requests)
    {
        // The last candidates may still be joining the queue, and the others have yet to see them.
        await Wait.UntilAsync(async () => (await Task.WhenAll(crowds.Select(c => c.MembersAsync()))).Min() >= candidates / elections, "every candidate sees all members", within: StartLimit);
        await ReportAsync(crowds);
        var before = (Terms: _reigns.Count, Requests: await requests());
        await Task.Delay(lease);
        var perLease = await requests() - before.Requests;
        // Redis counts one heartbeat per candidate, plus half of one for the phase. PostgreSQL counts transactions: a
        // heartbeat and the reset of its pooled session, and every ten seconds a timed-out wait and a read of the lease
        // holder. A waiting session also reports its earlier statistics, including its startup, only when the wait
        // ends.
        var most = candidates * (server is RedisServer ? 1.5 : 8) + elections * 6 + 50;
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {perLease:0} requests per lease duration while idle, at most {most:0} allowed"));
        Assert.True(perLease <= most, $"{perLease} requests per lease duration; at most {most} are allowed");
        await ReportAsync(crowds);
        Assert.True(_reigns.Count == before.Terms, string.Join('\n', _reigns.Values.Where(r => r.End != "leads").Take(20)));
    }

    private async Task ReportAsync(List<CrowdProcess> crowds)
    {
        foreach (var reign in (await Task.WhenAll(crowds.Select(c => c.ReportAsync()))).SelectMany(r => r))
            _reigns[(reign.Election, reign.Node, reign.Term)] = reign;
    }

    private static Task UntilAllLedAsync(List<CrowdProcess> crowds, int elections, TimeSpan limit) => Wait.UntilAsync(
        async () => (await Task.WhenAll(crowds.Select(c => c.CountAsync()))).Sum() == elections, "every election has a leader", within: limit);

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
        // Expect the first term, one after the resignation, one after the kill, and a few for handovers in between.
        // More would be flapping.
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

    /// <summary>Limits the pool, because the candidates' sessions are in addition to the pooled ones.</summary>
    private static string ConnectionOf(RealServer server) =>
        server is PostgresServer ? server.ConnectionString + ";Maximum Pool Size=20" : server.ConnectionString;

    /// <summary>Counts client requests, not the commands that scripts run.</summary>
    private static async Task<long> RequestsOfRedisAsync(RedisServer server)
    {
        using var client = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",allowAdmin=true");
        var text = (string)(await client.GetDatabase().ExecuteAsync("INFO", "commandstats"))!;
        return text.Split('\n')
            .Where(line => line.StartsWith("cmdstat_evalsha:", StringComparison.Ordinal) || line.StartsWith("cmdstat_eval:", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split("calls=")[1].Split(',')[0], CultureInfo.InvariantCulture));
    }

    /// <summary>Counts transactions, because each client request is a separate one.</summary>
    private static async Task<long> RequestsOfPostgresAsync(PostgresServer server) =>
        (long)(await server.QueryAsync("SELECT (xact_commit + xact_rollback)::bigint FROM pg_stat_database WHERE datname = current_database()"))!;

    private void Say(string what, TimeSpan after) =>
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what} {after.TotalSeconds:0.00} s"));
}
