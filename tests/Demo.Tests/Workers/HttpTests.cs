using System.Text.Json;
using AspireElection.DemoPlumbing;
using AspireElection.Jobs;
using AspireElection.Stores.Files;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the HTTP responses of a running worker.</summary>
[Suite(TestSuite.Smoke)]
public sealed class HttpTests
{
    [Fact]
    public async Task The_status_endpoints_report_the_leader_and_the_members()
    {
        using var folder = new LockFolder();
        await using var first = await WorkerInProcess.StartLeaderAsync(
            $"--lock-dir \"{folder.Path}\" --node-id n1 --lease-duration 5s --priority 3");
        await using var second = await WorkerInProcess.StartAsync(
            $"--lock-dir \"{folder.Path}\" --node-id n2 --lease-duration 5s --observer true");
        await second.WaitForMembersAsync(2);
        await Wait.UntilAsync(
            async () => (await second.GetAsync("/")).Text != "I am a follower and there is no leader",
            "a leader is seen");

        var followerView = await second.ElectionAsync();
        Assert.Equal(
            [
                "election", "store", "nodeId", "instanceId", "role", "term", "isLeader", "leader", "leaseRemainingMs",
                "priority", "transitions", "members", "version", "storeRoundTripMs", "isStandby",
            ],
            PropertyNames(followerView));
        Assert.Matches("^[0-9]+[.][0-9]", followerView.GetProperty("version").GetString());
        Assert.True(followerView.GetProperty("storeRoundTripMs").GetDouble() > 0);
        Assert.Equal("leader-election-demo", followerView.GetProperty("election").GetString());
        Assert.Equal("file", followerView.GetProperty("store").GetString());
        Assert.Equal("n2", followerView.GetProperty("nodeId").GetString());
        Assert.Equal("observer", followerView.GetProperty("role").GetString());
        Assert.False(followerView.GetProperty("isLeader").GetBoolean());
        var leader = followerView.GetProperty("leader");
        Assert.Equal(["nodeId", "address", "term", "since"], PropertyNames(leader));
        Assert.Equal("n1", leader.GetProperty("nodeId").GetString());
        Assert.Equal(first.Http.BaseAddress, new Uri(leader.GetProperty("address").GetString()!));
        Assert.Equal(followerView.GetProperty("term").GetInt64(), leader.GetProperty("term").GetInt64());
        var member = followerView.GetProperty("members")[0];
        Assert.Equal(
            ["nodeId", "instanceId", "address", "role", "priority", "term", "joined", "lastHeartbeat", "isStandby"],
            PropertyNames(member));
        Assert.Equal(3, member.GetProperty("priority").GetInt32());

        Assert.Contains("election: leader-election-demo on file", first.Output.Lines);
        var leaderView = await first.ElectionAsync();
        Assert.True(leaderView.GetProperty("isLeader").GetBoolean());
        Assert.Equal("leader", leaderView.GetProperty("role").GetString());
        Assert.Equal("I am the leader", (await first.GetAsync("/")).Text);
        Assert.Equal(
            $"I am a follower and the leader is on port {first.Http.BaseAddress!.Port}",
            (await second.GetAsync("/")).Text);
        Assert.Equal(503, (await second.GetAsync("/leader")).Status);
        Assert.Equal(200, (await second.GetAsync("/health")).Status);
        Assert.Equal(200, (await first.GetAsync("/alive")).Status);
    }

    [Fact]
    public async Task Any_node_reports_the_jobs_and_why_they_were_skipped()
    {
        using var folder = new LockFolder();
        await using var first =
            await WorkerInProcess.StartLeaderAsync($"--lock-dir \"{folder.Path}\" --node-id n1 --lease-duration 5s");
        await using var second =
            await WorkerInProcess.StartAsync($"--lock-dir \"{folder.Path}\" --node-id n2 --lease-duration 5s");
        await Wait.UntilAsync(
            async () => (await second.JobsAsync())[1].GetProperty("state").GetString() == "skipped: no database",
            "cache warming is skipped");

        var jobs = await second.JobsAsync();
        Assert.Equal(
            ["migrations", "cache-warming", "stale-members", "alerts"],
            jobs.EnumerateArray().Select(j => j.GetProperty("job").GetString()));
        Assert.Equal(
            [
                "job", "schedule", "state", "lastRun", "lastTerm", "lastNode", "lastError", "runs", "nextRun",
                "lastDurationMs", "lastRuns", "isPaused", "lastSuccess",
            ],
            PropertyNames(jobs[0]));
        Assert.Equal("skipped: no database", jobs[0].GetProperty("state").GetString());
        Assert.Equal("once", jobs[0].GetProperty("schedule").GetString());
        Assert.Equal(0, jobs[0].GetProperty("runs").GetInt64());
        Assert.Equal(
            (503, "This worker has no cache; set ConnectionStrings__redis and DATABASE_URL\n"),
            await second.GetAsync("/products"));
    }

    [Fact]
    public async Task A_worker_with_an_unavailable_store_reports_the_outage_and_keeps_responding()
    {
        using var folder = new LockFolder();
        DamageStore(folder.Path, "shop");
        await using var worker = await WorkerInProcess.StartAsync(
            $"--lock-dir \"{folder.Path}\" --lock-name shop --lease-duration 100ms");
        await Wait.UntilAsync(
            async () => (await worker.GetAsync("/health")).Status == 503, "the outage has lasted one lease duration");

        var (_, health) = await worker.GetAsync("/health");
        Assert.Matches(@"\AUnhealthy(; election shop[a-z ]*: (Unhealthy|Degraded))+\n\z", health);
        Assert.Equal(
            (503, "The file store cannot be read: StoreUnavailableException\n"), await worker.GetAsync("/jobs"));
        Assert.Equal("I am a follower and there is no leader", (await worker.GetAsync("/")).Text);
        Assert.Equal(200, (await worker.GetAsync("/alive")).Status);
    }

    [Fact]
    public void A_job_shows_that_its_runs_have_failed_without_their_messages()
    {
        const string Message = "No mailbox for Jane Doe";
        var run = new PastRun
        {
            Started = default,
            Node = "n1",
            Term = 1,
            Outcome = "failed",
            Error = Message,
            FirstError = Message,
        };
        var state = new JobState { Job = "mail", Schedule = "manual", LastError = Message, LastRuns = [run] };

        var json = JsonSerializer.Serialize(JobResponse.From(state), JsonSerializerOptions.Web);

        Assert.DoesNotContain(Message, json, StringComparison.Ordinal);
        Assert.Contains("\"lastError\":\"not shown\"", json, StringComparison.Ordinal);
    }

    /// <summary>Makes campaigns, heartbeats and ledger reads fail on every system, also for root.</summary>
    private static void DamageStore(string folder, string election)
    {
        var layout = new StoreFolder(folder, TimeProvider.System);
        var ledger = Directory.CreateDirectory(layout.LedgerOf(election));
        File.WriteAllText(Path.Combine(ledger.FullName, "1~holder.ledger"), "not JSON");
        File.WriteAllText(layout.Leases, "not a folder");
        File.WriteAllText(Path.GetDirectoryName(layout.MembersOf(election))!, "not a folder");
    }

    private static IEnumerable<string> PropertyNames(JsonElement element) =>
        element.EnumerateObject().Select(p => p.Name);
}
