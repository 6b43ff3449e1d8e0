using AspireElection.Jobs;
using AspireElection.Stores.Records;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Records;

/// <summary>A lease or ledger that cannot be read is reported once and never overwritten.</summary>
public sealed class DamagedRecordTests
{
    private const string Damaged = """{"format":1,"sequ""";
    private const string Newer = """{"format":2,"content":[]}""";
    private const string DamagedProblem = "is damaged, and was left unchanged; ";
    private const string NewerProblem = "has format version 2, which this release cannot read; upgrade this node";

    private readonly MemoryRecordStore _records = new();

    [Theory]
    [InlineData(Damaged, DamagedProblem)]
    [InlineData(Newer, NewerProblem)]
    public async Task A_host_reports_an_unreadable_lease_once_and_leads_after_it_is_deleted(string text, string problem)
    {
        _records[RecordWorld.LeaseKey] = text;
        var adapter = new InterceptedRecordStore(_records);
        await using var replica = CreateReplica(adapter);
        // A first heartbeat that ended before the first read of the lease would succeed, and would not be retried.
        adapter.NextWrite = async write =>
        {
            await replica.UntilLoggedAsync(problem);
            return await write();
        };
        await replica.StartAsync();
        await replica.UntilLoggedAsync(problem);
        await UntilRetriedAsync(adapter);
        Assert.Contains($"record 'shop.lease' {problem}", Assert.Single(replica.Log, IsAboutAvailability));
        Assert.Equal(text, _records[RecordWorld.LeaseKey]);

        _records.Delete(RecordWorld.LeaseKey);
        await replica.WaitForAsync();
    }

    [Theory]
    [InlineData(Damaged, DamagedProblem)]
    [InlineData(Newer, NewerProblem)]
    public async Task A_host_reports_an_unreadable_ledger_once_and_runs_jobs_after_it_is_deleted(
        string text, string problem)
    {
        _records[RecordWorld.LedgerKey] = text;
        var adapter = new InterceptedRecordStore(_records);
        await using var replica = await CreateReplica(adapter).StartAsync();
        await replica.UntilLoggedAsync(problem);
        await UntilRetriedAsync(adapter);
        Assert.Single(replica.Log, line => line.Contains($"'shop.ledger' {problem}", StringComparison.Ordinal));
        Assert.DoesNotContain(replica.Log, IsAboutAvailability);
        Assert.Equal(text, _records[RecordWorld.LedgerKey]);

        _records.Delete(RecordWorld.LedgerKey);
        await replica.WaitForAsync();
    }

    [Theory]
    [InlineData(Damaged, true)]
    [InlineData(Damaged, false)]
    [InlineData(Newer, true)]
    public void Each_role_reports_a_lease_that_becomes_unreadable_once_and_recovers(string text, bool isRepaired) =>
        RecordWorld.Run(async world =>
        {
            CapturingLogger[] logs = [.. Enumerable.Range(0, 3).Select(_ => new CapturingLogger(LogLevel.Information))];
            var candidates = logs.Select((log, i) => world.Simulation.CreateCandidate(
                RecordWorld.Election, world.Start($"n{i}").Store, new() { NodeId = $"n{i}" }, log, world.Random))
                .ToList();
            using var observing = candidates[2].Lifetime.Abstain();
            foreach (var candidate in candidates)
                await candidate.StartAsync();
            await world.DelayAsync(15);

            var intact = world.Records[RecordWorld.LeaseKey];
            world.Records[RecordWorld.LeaseKey] = text;
            await world.DelayAsync(50);
            Assert.DoesNotContain(candidates, candidate => candidate.IsLeader);
            Assert.All(logs, log => Assert.Contains("'shop.lease'", Assert.Single(log.Lines, IsAboutAvailability)));
            Assert.Equal(text, world.Records[RecordWorld.LeaseKey]);

            if (isRepaired)
                world.Records[RecordWorld.LeaseKey] = intact;
            else
                world.Records.Delete(RecordWorld.LeaseKey);
            await world.DelayAsync(30);
            Assert.Single(candidates, candidate => candidate.IsLeader);
            Assert.All(candidates, candidate => Assert.Null(candidate.Context.Health.Error));
            Assert.All(logs, log => Assert.Equal(2, log.Lines.Count(IsAboutAvailability)));
        });

    [Fact]
    public void A_repaired_ledger_is_used_again_with_its_data() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        await a.AppendAsync("first");
        (var intact, world.Records[RecordWorld.LedgerKey]) = (world.Records[RecordWorld.LedgerKey], Damaged);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => a.AppendAsync("refused"));
        world.Records[RecordWorld.LedgerKey] = intact;
        await a.AppendAsync("second");
        Assert.Equal(["first", "second"], await a.ReadLogAsync());
    });

    private static bool IsAboutAvailability(string line) =>
        line.Contains("store is unavailable", StringComparison.Ordinal) ||
        line.Contains("store is available again", StringComparison.Ordinal);

    /// <summary>Waits for several heartbeats and retries, each of which could repeat the message.</summary>
    private static Task UntilRetriedAsync(InterceptedRecordStore adapter)
    {
        var target = adapter.Requests + 25;
        return Wait.UntilAsync(() => adapter.Requests >= target, "the node has sent further requests");
    }

    private static Replica CreateReplica(IRecordStore adapter) => new(
        "a",
        new RecordElectionStore(adapter),
        election => election.AddJob("migrations", JobSchedule.Once("1"), () => { }),
        options => (options.LeaseDuration, options.RetryPeriod, options.NodeTimeout) =
            (TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20), null));
}
