using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.AspNetCore.Builder;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Tests the admin API that <c>MapElectionAdmin</c> adds.</summary>
[Suite(TestSuite.Slow)]
public sealed class AdminApiTests : IAsyncDisposable
{
    private readonly Replicas _replicas = new();

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task A_follower_pauses_resumes_runs_and_lists_jobs_but_only_the_leader_resigns()
    {
        var leader = await _replicas.StartLeaderAsync("one");
        var follower = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(leader);
        await leader.WaitForAsync("reader", LeaderJobStatus.Running);

        Assert.Equal(new(202, "paused reader\n"), await _replicas.PostAsync(follower, "shop/jobs/reader/pause"));
        await leader.WaitForAsync("reader", LeaderJobStatus.Paused);
        using var jobs = JsonDocument.Parse(await _replicas.Http.GetStringAsync(new Uri(follower.Root, "shop/jobs")));
        var reader = jobs.RootElement.EnumerateArray().Single(j => j.GetProperty("job").GetString() == "reader");
        Assert.Equal("paused", reader.GetProperty("status").GetString());
        Assert.True(reader.GetProperty("isPaused").GetBoolean());
        Assert.Equal(
            new(409, "The service 'reader' of election 'shop' is paused. Resume it instead.\n"),
            await _replicas.PostAsync(follower, "shop/jobs/reader/run"));

        Assert.Equal(new(202, "resumed reader\n"), await _replicas.PostAsync(follower, "shop/jobs/reader/resume"));
        await leader.WaitForAsync("reader", LeaderJobStatus.Running);
        Assert.Equal(202, (await _replicas.PostAsync(follower, "shop/jobs/report/run")).Status);
        await Wait.UntilAsync(
            async () => await leader.JobAsync("report") is { Runs: 1, LastNode: "one" }, "the leader runs the job");

        Assert.Equal(new(409, "not the leader\n"), await _replicas.PostAsync(follower, "shop/resign"));
        Assert.Equal(202, (await _replicas.PostAsync(leader, "shop/resign")).Status);
        await Wait.UntilAsync(() => follower.Node.IsLeader, "the follower takes over");
    }

    [Fact]
    public async Task Unknown_names_and_fault_injection_are_not_found()
    {
        var replica = await _replicas.StartAsync("one");
        await _replicas.SignInAsync(replica);

        Assert.Equal(new(404, "unknown election 'x'\n"), await _replicas.PostAsync(replica, "x/jobs/report/run"));
        Assert.Equal(new(404, "unknown job 'a b'\n"), await _replicas.PostAsync(replica, "shop/jobs/a%0Ab/pause"));
        foreach (var fault in new[] { "pause", "cut", "kill" })
            Assert.Equal(404, (await _replicas.PostAsync(replica, $"shop/{fault}")).Status);
    }

    [Fact]
    public async Task An_unavailable_store_is_reported_in_one_line_with_503()
    {
        await using var memory = new InProcessStore(BootClock.Instance);
        var store = new InterceptedStore(memory) { Failure = new StoreUnavailableException("connection refused") };
        var replica = await _replicas.StartAsync("one", store: store);
        await _replicas.SignInAsync(replica);

        var response = await _replicas.PostAsync(replica, "shop/jobs/report/pause");
        Assert.Equal(503, response.Status);
        Assert.Matches("^the store is unavailable, [^\n]+\n$", response.Text);
        using var list = await _replicas.Http.GetAsync(new Uri(replica.Root, "shop/jobs"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, list.StatusCode);
    }

    [Fact]
    public async Task Only_an_admin_can_run_one_partition_and_cancel_it()
    {
        const string Run = "shop/jobs/sync/partitions/run", Cancel = "shop/jobs/sync/cancel";
        var started = new TaskCompletionSource<(string Key, CancellationToken Token)>();
        _replicas.Extend = election => election.AddPartitionedJob("sync", JobSchedule.Manual, 3, (context, token) =>
        {
            started.SetResult((context.Partition!.Key, token));
            return Task.Delay(Timeout.Infinite, token);
        });
        var replica = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(replica, "customer");
        Assert.Equal((403, 403), (await PostAsync($"{Run}?key=2"), await PostAsync(Cancel)));

        await _replicas.SignInAsync(replica);
        Assert.Equal((400, 404, 409), (await PostAsync(Run), await PostAsync($"{Run}?key=3"), await PostAsync(Cancel)));
        Assert.Equal(202, await PostAsync($"{Run}?key=2"));
        await Wait.UntilAsync(() => started.Task.IsCompleted, "the partition runs");
        var run = await started.Task;
        using var jobs = JsonDocument.Parse(await _replicas.Http.GetStringAsync(new Uri(replica.Root, "shop/jobs")));
        var listed = jobs.RootElement.EnumerateArray().Single(job => job.GetProperty("job").GetString() == "sync");
        Assert.Equal(3, listed.GetProperty("partitions").GetProperty("count").GetInt32());
        Assert.Equal(("2", 202), (run.Key, await PostAsync(Cancel)));
        await Wait.UntilAsync(() => run.Token.IsCancellationRequested, "the run is canceled");

        async Task<int> PostAsync(string path) => (await _replicas.PostAsync(replica, path)).Status;
    }

    [Fact]
    public async Task Only_an_admin_can_retry_an_occurrence_that_the_list_of_jobs_shows_as_unfinished()
    {
        const string Retry = "shop/jobs/bill/retry?scheduledTime=";
        ConcurrentQueue<DateTimeOffset> starts = [];
        _replicas.Extend = election => election.AddLeaderJob(
            "bill",
            JobSchedule.Cron("* * * * * *", TimeZones.Tokyo),
            (context, _) =>
            {
                starts.Enqueue(context.ScheduledTime);
                return starts.Count == 1 ? throw new IOException("No route.") : Task.CompletedTask;
            },
            JobRetry.Never);
        var replica = await _replicas.StartLeaderAsync("one");
        await Wait.UntilAsync(() => starts.Count >= 2, "a later occurrence has started");
        var failed = starts.First();
        await _replicas.SignInAsync(replica, "customer");
        Assert.Equal(403, await PostAsync($"{Retry}{failed:O}"));

        await _replicas.SignInAsync(replica);
        using var jobs = JsonDocument.Parse(await _replicas.Http.GetStringAsync(new Uri(replica.Root, "shop/jobs")));
        var bill = jobs.RootElement.EnumerateArray().Single(job => job.GetProperty("job").GetString() == "bill");
        var listed = bill.GetProperty("unfinishedRuns")[0].GetProperty("scheduledTime").GetString();
        Assert.Equal(400, await PostAsync($"{Retry}2026-01-01T02:00:00"));
        Assert.Equal(400, await PostAsync($"{Retry}2199-01-01T02:00:00Z"));
        Assert.Equal(404, await PostAsync($"shop/jobs/other/retry?scheduledTime={listed}"));
        Assert.Equal(409, await PostAsync($"{Retry}2020-01-01T02:00:00Z"));
        Assert.Equal(202, await PostAsync($"{Retry}{listed}"));
        await Wait.UntilAsync(() => starts.Count(time => time == failed) == 2, "the occurrence runs again");

        async Task<int> PostAsync(string path) => (await _replicas.PostAsync(replica, path)).Status;
    }

    [Fact]
    public async Task Requests_must_satisfy_the_policy_and_must_not_come_from_another_origin()
    {
        const string Pause = "shop/jobs/report/pause";
        var replica = await _replicas.StartAsync("one");
        Assert.Equal(401, (await _replicas.PostAsync(replica, Pause)).Status);
        using (var list = await _replicas.Http.GetAsync(new Uri(replica.Root, "shop/jobs")))
            Assert.Equal(HttpStatusCode.Unauthorized, list.StatusCode);
        await _replicas.SignInAsync(replica, "customer");
        Assert.Equal(403, (await _replicas.PostAsync(replica, Pause)).Status);

        await _replicas.SignInAsync(replica);
        string[] forged =
        [
            "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: https://other.example", "Origin: null",
            "Origin: http://127.0.0.1:1",
        ];
        foreach (var header in forged)
            Assert.Equal((header, 403), (header, (await _replicas.PostAsync(replica, Pause, null, header)).Status));
        Assert.False((await replica.JobAsync("report")).IsPaused);

        string[][] genuine =
        [
            [$"Origin: http://{replica.Root.Authority}"],
            ["Origin: https://shop.example", "Sec-Fetch-Site: same-origin"],
            ["Origin: http://shop.example", "X-Forwarded-Host: shop.example"],
        ];
        foreach (var headers in genuine)
            Assert.Equal(202, (await _replicas.PostAsync(replica, Pause, null, headers)).Status);
    }

    [Fact]
    public async Task Mapping_fails_without_a_policy_or_an_election()
    {
        await using var app = WebApplication.CreateBuilder().Build();
        Assert.Throws<ArgumentNullException>(() => app.MapElectionAdmin("/election", null!));
        Assert.Throws<ArgumentException>(() => app.MapElectionAdmin("/election", " "));
        Assert.Throws<InvalidOperationException>(() => app.MapElectionAdmin("/election", "admins"));
    }
}
