using System.Globalization;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Load;

/// <summary>
/// Checks that many candidates and elections keep one leader each through handover and failover, with few requests.
/// </summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class LoadTests(ITestOutputHelper output)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan LeaderChangeTimeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<(string Election, string Node, long Term), ReportedLeadership> _periods = [];

    [Fact]
    public async Task Redis_supports_1000_candidates_in_one_election()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 4, elections: 1, candidates: 250, LeaseDuration * 2, () =>
            CountRedisRequestsAsync(server));
    }

    [Fact]
    public async Task Redis_supports_2000_elections_in_one_process()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await RunAsync("redis", server, processes: 2, elections: 2000, candidates: 1, LeaseDuration, () =>
            CountRedisRequestsAsync(server));
    }

    [Fact]
    public async Task Postgres_supports_200_candidates_in_one_election()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await RunAsync("postgres", server, processes: 2, elections: 1, candidates: 100, LeaseDuration, () =>
            CountPostgresRequestsAsync(server));
    }

    [Fact]
    public async Task Postgres_supports_500_elections_in_one_process()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        await RunAsync("postgres", server, processes: 2, elections: 500, candidates: 1, LeaseDuration, () =>
            CountPostgresRequestsAsync(server));
    }

    private async Task RunAsync(
        string store,
        RealServer server,
        int processes,
        int elections,
        int candidates,
        TimeSpan leaseDuration,
        Func<Task<long>> requests)
    {
        var hosts = new List<CandidateHostProcess>();
        try
        {
            var startedAt = RunClock.Now;
            for (var i = 1; i <= processes; i++)
                hosts.Add(new CandidateHostProcess(
                    $"p{i}", store, ConnectionOf(server), elections, candidates, leaseDuration));
            await Task.WhenAll(hosts.Select(c => c.WaitUntilCampaigningAsync(StartTimeout)));
            await UntilAllHaveLeadersAsync(hosts, elections, StartTimeout);
            LogDuration(
                $"{store}: {elections} elections, {processes * candidates} candidates each: " +
                "every election had a leader after",
                RunClock.Now - startedAt);

            await AssertIdleAsync(
                server, hosts, elections, elections * processes * candidates, leaseDuration, requests);

            startedAt = RunClock.Now;
            await (await FindHostWithMostLeadersAsync(hosts)).ResignAsync(LeaderChangeTimeout);
            await UntilAllHaveLeadersAsync(hosts, elections, LeaderChangeTimeout);
            LogDuration("handover of the resigned leaders took", RunClock.Now - startedAt);

            var busiest = await FindHostWithMostLeadersAsync(hosts);
            await ReportAsync(hosts);
            var killed = busiest.Kill();
            hosts.Remove(busiest);
            await UntilAllHaveLeadersAsync(hosts, elections, LeaderChangeTimeout);
            LogDuration("failover of the process with the most leaders took", RunClock.Now - killed);

            await ReportAsync(hosts);
            output.WriteLine($"processes: {string.Join("; ", hosts.Select(c => c.Size))}");
            await busiest.DisposeAsync();
            AssertSafeAndStable(elections);
        }
        finally
        {
            foreach (var host in hosts)
                await host.DisposeAsync();
        }
    }

    /// <summary>
    /// Asserts that no leader changes for one lease duration, and that the request count stays within its budget.
    /// </summary>
    private async Task AssertIdleAsync(
        RealServer server,
        List<CandidateHostProcess> hosts,
        int elections,
        int candidates,
        TimeSpan leaseDuration,
        Func<Task<long>> requests)
    {
        // The last candidates may still be joining the queue, and the others have yet to see them.
        await Wait.UntilAsync(
            async () => (await Task.WhenAll(hosts.Select(c => c.MembersAsync()))).Min() >= candidates / elections,
            "every candidate sees all members",
            within: StartTimeout);
        await ReportAsync(hosts);
        var before = (Terms: _periods.Count, Requests: await requests());
        await Task.Delay(leaseDuration);
        var perLease = await requests() - before.Requests;
        // On Redis, the request budget is one heartbeat per candidate, plus half of one because heartbeats are not
        // aligned with the measurement. On PostgreSQL it counts transactions: a heartbeat and the reset of its pooled
        // session, and every ten seconds a timed-out lock wait and a read of the lease holder. A waiting session also
        // reports its earlier statistics, including its startup, only when the lock wait ends.
        var maxRequests = candidates * (server is RedisServer ? 1.5 : 8) + elections * 6 + 50;
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {perLease:0} requests per lease duration while idle, at most {maxRequests:0} allowed"));
        Assert.True(
            perLease <= maxRequests, $"{perLease} requests per lease duration; at most {maxRequests} are allowed");
        await ReportAsync(hosts);
        Assert.True(
            _periods.Count == before.Terms, string.Join('\n', _periods.Values.Where(r => r.End != "leads").Take(20)));
    }

    private async Task ReportAsync(List<CandidateHostProcess> hosts)
    {
        foreach (var period in (await Task.WhenAll(hosts.Select(c => c.ReportAsync()))).SelectMany(r => r))
            _periods[(period.Election, period.Node, period.Term)] = period;
    }

    private static Task UntilAllHaveLeadersAsync(List<CandidateHostProcess> hosts, int elections, TimeSpan timeout) =>
        Wait.UntilAsync(
            async () => (await Task.WhenAll(hosts.Select(c => c.CountAsync()))).Sum() == elections,
            "every election has a leader",
            within: timeout);

    private static async Task<CandidateHostProcess> FindHostWithMostLeadersAsync(List<CandidateHostProcess> hosts)
    {
        var counts = await Task.WhenAll(hosts.Select(async c => (Host: c, Count: await c.CountAsync())));
        return counts.MaxBy(c => c.Count).Host;
    }

    private void AssertSafeAndStable(int elections)
    {
        var elected = _periods.Values.GroupBy(r => r.Election).ToList();
        Assert.Equal(elections, elected.Count);
        var violations = elected.SelectMany(e => RecordingOf(e).Violations().Select(v => $"{e.Key}: {v}")).ToList();
        Assert.True(violations is [], string.Join('\n', violations.Take(20)));
        // Expect the first term, one after the resignation, one after the process kill, and a few for handovers in
        // between. More terms would mean that leadership is flapping.
        output.WriteLine($"  {_periods.Count} terms in all");
        Assert.True(_periods.Count <= elections * 4 + 4, $"{_periods.Count} terms in {elections} elections");
    }

    private static Recording RecordingOf(IEnumerable<ReportedLeadership> periods)
    {
        var recording = new Recording();
        foreach (var period in periods.OrderBy(r => r.First))
        {
            recording.OnStatus(period.Node, period.First, period.First, period.Term, isLeader: true);
            if (period.Last > period.First)
                recording.OnStatus(period.Node, period.Last, period.Last, period.Term, isLeader: true);
        }

        return recording;
    }

    /// <summary>
    /// Returns the connection string. The PostgreSQL pool is limited because candidates also open dedicated sessions.
    /// </summary>
    private static string ConnectionOf(RealServer server) =>
        server is PostgresServer ? server.ConnectionString + ";Maximum Pool Size=20" : server.ConnectionString;

    /// <summary>Counts client requests, not the commands that scripts run.</summary>
    private static async Task<long> CountRedisRequestsAsync(RedisServer server)
    {
        using var client = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",allowAdmin=true");
        var text = (string)(await client.GetDatabase().ExecuteAsync("INFO", "commandstats"))!;
        return text.Split('\n')
            .Where(line =>
                line.StartsWith("cmdstat_evalsha:", StringComparison.Ordinal) ||
                line.StartsWith("cmdstat_eval:", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split("calls=")[1].Split(',')[0], CultureInfo.InvariantCulture));
    }

    /// <summary>
    /// Counts client requests by counting transactions, because each request is a separate transaction.
    /// </summary>
    private static async Task<long> CountPostgresRequestsAsync(PostgresServer server) =>
        (long)(await server.QueryAsync(
            "SELECT (xact_commit + xact_rollback)::bigint FROM pg_stat_database WHERE datname = current_database()"))!;

    private void LogDuration(string description, TimeSpan after) =>
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{description} {after.TotalSeconds:0.00} s"));
}
