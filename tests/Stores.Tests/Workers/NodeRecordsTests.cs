using System.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Workers;

/// <summary>
/// Runs worker processes that are configured only by environment variables, and checks that the <c>node_records</c>
/// table always shows the correct nodes, roles and terms.
/// </summary>
public sealed class NodeRecordsTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string LeaseDuration = "5s";

    private readonly WorkerProcesses _workers = [];
    private readonly string _election = $"records-{Guid.NewGuid():N}";
    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(postgres.ConnectionString);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _workers.DisposeAsync();
        await _source.DisposeAsync();
    }

    [Fact]
    public async Task Node_records_stay_accurate_while_nodes_join_lead_crash_and_leave()
    {
        using var stopWatching = new CancellationTokenSource();
        var watching = WatchAsync(stopWatching.Token);
        var first = Start("n2");
        await first.WaitUntilListeningAsync();
        await UntilAsync("the first node is the leader", r => r is [{ Id: "n2", Status: "leader", Priority: 0 }]);
        var second = Start("n1");
        await second.WaitUntilListeningAsync();
        await UntilAsync("a node with equal priority joins as a follower", r =>
            r is [{ Id: "n1", Status: "follower" }, { Id: "n2", Status: "leader" }] && r[0].Term == r[1].Term);
        var records = await ReadAsync();
        Assert.All(
            records,
            r =>
                Assert.Equal(
                    (TermOf(first), true, true), (r.Term, r.Created <= r.LastHeartbeat, r.LastHeartbeat <= r.Updated)));

        // A killed node cannot update its row in node_records, so its successor and the job that removes stale members
        // must.
        Process.GetProcessById(first.Id).Kill();
        await UntilAsync("the successor updates both records", r =>
            r.Exists(n => n is { Id: "n1", Status: "leader" } && n.Term == TermOf(second)) &&
                r.TrueForAll(n => n.Id == "n1" || n.Status == "follower"));
        await UntilAsync("the record of the killed node is removed", r => r is [{ Id: "n1", Status: "leader" }]);
        Assert.Equal(records[0].Created, (await ReadAsync())[0].Created);

        second.Stop();
        Assert.Equal(0, await second.WaitForExitAsync());
        Assert.Empty(await ReadAsync());
        await stopWatching.CancelAsync();
        Assert.True(await watching > 50, "The table was not polled continuously.");
    }

    private string Url
    {
        get
        {
            var settings = new NpgsqlConnectionStringBuilder(postgres.ConnectionString);
            return $"postgres://{Uri.EscapeDataString(settings.Username!)}:{Uri.EscapeDataString(settings.Password!)}" +
                $"@{settings.Host}:{settings.Port}/{settings.Database}";
        }
    }

    private WorkerProcess Start(string id) => _workers.Track(new WorkerProcess(
        string.Empty,
        $"NODE_ID={id}",
        $"DATABASE_URL={Url}",
        "NODE_PRIORITY=0",
        $"LOCK_NAME={_election}",
        $"LEASE_DURATION={LeaseDuration}"));

    private async Task<List<Record>> ReadAsync()
    {
        await using var command = _source.CreateCommand("""
            SELECT id, status, term, priority, last_heartbeat, created_at, updated_at
            FROM node_records WHERE election = $1 ORDER BY id
            """);
        command.Parameters.Add(new NpgsqlParameter { Value = _election });
        var records = new List<Record>();
        try
        {
            await using var reader = await command.ExecuteReaderAsync();
            while (await reader.ReadAsync())
            {
                records.Add(new Record(
                    reader.GetString(0), reader.GetString(1), reader.GetInt64(2), reader.GetInt32(3),
                    reader.GetDateTime(4), reader.GetDateTime(5), reader.GetDateTime(6)));
            }
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // The first worker has not created the tables yet.
        }

        return records;
    }

    /// <summary>Polls node_records, asserts that it never shows two leaders, and returns the number of reads.</summary>
    private async Task<int> WatchAsync(CancellationToken stopWatching)
    {
        var reads = 0;
        for (; !stopWatching.IsCancellationRequested; reads++)
        {
            var records = await ReadAsync();
            Assert.True(records.Count(r => r.Status == "leader") <= 1, string.Join('\n', records));
            await Task.Delay(5, CancellationToken.None);
        }

        return reads;
    }

    private async Task UntilAsync(string description, Predicate<List<Record>> condition)
    {
        List<Record> records = [];
        await Wait.UntilAsync(
            async () => condition(records = await ReadAsync()),
            description,
            () => $"The table contains:\n{string.Join('\n', records)}",
            TimeSpan.FromMinutes(1));
    }

    private static long TermOf(WorkerProcess worker) =>
        EventLine.Parse(
            worker.Output.LastOrDefault(l => l.Contains(EventLine.BecameLeader, StringComparison.Ordinal))
            ?? string.Empty)
            ?.Term
        ?? -1;

    private sealed record Record(
        string Id, string Status, long Term, int Priority, DateTime LastHeartbeat, DateTime Created, DateTime Updated);
}
