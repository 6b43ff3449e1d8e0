using System.Net;
using AspireElection.AspNetCore.Admin;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the worker's admin endpoints for failover tests.</summary>
[Suite(TestSuite.Slow)]
public sealed class AdminCommandTests : IDisposable
{
    private const string Token = "a token of some length";
    private const string Commands = "/election/leader-election-demo";

    private readonly LockFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Resign_requires_the_admin_token_and_is_accepted_only_by_the_leader()
    {
        string[] variables =
        [
            $"ELECTION_ADMIN_TOKEN={Token}",
            $"ConnectionStrings__sqlite=Data Source={Path.Combine(_folder.Path, "products.db")};Pooling=false",
        ];
        await using var first = await WorkerInProcess.StartLeaderAsync(
            $"--lock-dir \"{_folder.Path}\" --node-id n1 --lease-duration 5s", variables);
        await using var second = await WorkerInProcess.StartAsync(
            $"--lock-dir \"{_folder.Path}\" --node-id n2 --lease-duration 5s", variables);
        const string Resign = "/election/leader-election-demo/resign";
        await first.WaitForMembersAsync(2);

        Assert.Equal(401, await first.PostAsync(Resign, null));
        Assert.Equal(401, await first.PostAsync(Resign, "another token of length"));
        Assert.Equal(404, await first.PostAsync("/election/other/resign", Token));
        Assert.Equal(409, await second.PostAsync(Resign, Token));
        await AssertRunJobAsync(first, second);
        Assert.Equal(202, await first.PostAsync(Resign, Token));

        await second.WaitUntilLeaderAsync();
        await Wait.UntilAsync(
            () => first.Output.Lines.Any(l => l.Contains("📣 [n1] NEW LEADER n2", StringComparison.Ordinal)),
            "the NEW LEADER line");
        var events = first.Output.Lines.Where(l => l.StartsWith("20", StringComparison.Ordinal))
            .Select(l => l.Split(' ', 2)[1])
            .ToList();
        Assert.Equal("✅ [n1] Leader election started. Press Ctrl+C to stop", events[0]);
        Assert.StartsWith("🎉 [n1] BECAME LEADER term=", events[1], StringComparison.Ordinal);
        Assert.EndsWith("reason=resigned", events[2], StringComparison.Ordinal);
        Assert.DoesNotContain(events, e => e.Contains("NEW LEADER n1", StringComparison.Ordinal));
    }

    private static async Task AssertRunJobAsync(WorkerInProcess leader, WorkerInProcess follower)
    {
        const string Run = "/election/leader-election-demo/jobs/migrations/run";
        await Wait.UntilAsync(async () => await StateAsync() == "done", "the job has run once");
        Assert.Equal(401, await leader.PostAsync(Run, null));
        Assert.Equal(202, await follower.PostAsync(Run, Token));
        Assert.Equal(409, await follower.PostAsync($"{Commands}/jobs/migrations/pause", Token));
        Assert.Equal(404, await leader.PostAsync("/election/leader-election-demo/jobs/other/run", Token));
        Assert.Equal(202, await leader.PostAsync(Run, Token));

        async Task<string> StateAsync() => (await leader.JobAsync("migrations")).GetProperty("state").GetString()!;
    }

    [Fact]
    public async Task A_worker_that_is_configured_for_standby_pauses_and_resumes_jobs_and_reports_both()
    {
        await using var worker = new WorkerProcess(
            $"--node-id n1 --lock-dir \"{_folder.Path}\" --status-line true",
            $"ELECTION_ADMIN_TOKEN={Token}",
            "AspireElection__Standby=true");
        await worker.WaitUntilListeningAsync();
        using var http = new HttpClient { BaseAddress = new Uri(worker.Address!) };
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync("pause"));
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);

        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("pause"));
        Assert.Matches(
            "\"job\":\"alerts\",[^}]*\"state\":\"paused\"[^}]*\"isPaused\":true", await http.GetJobsJsonAsync());
        await Wait.UntilAsync(
            () => worker.Output.Any(l => l.EndsWith(" - standby - paused: alerts", StringComparison.Ordinal)),
            "the status line shows the standby and the paused job");
        var election = "";
        await Wait.UntilAsync(
            async () => (election = await http.GetStringAsync("/election")).Contains("lastHeartbeat"),
            "the worker is a member");
        Assert.Equal(2, election.Split("\"isStandby\":true").Length - 1);
        Assert.DoesNotContain("2147483648", election, StringComparison.Ordinal);
        Assert.False(worker.BecameLeader);

        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("resume"));
        Assert.DoesNotContain("\"isPaused\":true", await http.GetJobsJsonAsync(), StringComparison.Ordinal);

        async Task<HttpStatusCode> PostAsync(string command)
        {
            using var response = await http.PostAsync($"{Commands}/jobs/alerts/{command}", null);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_signed_admin_command_is_accepted_once_and_only_with_the_right_admin_token_and_target_node()
    {
        const string Election = "leader-election-demo";
        const string Pause = $"/election/{Election}/pause?for=1ms";
        await using var worker =
            await WorkerInProcess.StartLeaderAsync("--store memory --node-id n1", $"ELECTION_ADMIN_TOKEN={Token}");
        var node = $"n1#{(await worker.ElectionAsync()).GetProperty("instanceId").GetString()}";
        Assert.Equal(HttpStatusCode.Accepted, await SendAsync(node, Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync("n2#another", Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(node, "another token of length"));

        var nonce = (await worker.GetAsync($"/election/{Election}/number")).Text;
        Assert.Equal(
            [HttpStatusCode.Accepted, HttpStatusCode.Unauthorized],
            [await PostAsync(node, Token, nonce), await PostAsync(node, Token, nonce)]);

        async Task<HttpStatusCode> SendAsync(string to, string token) =>
            await PostAsync(to, token, (await worker.GetAsync($"/election/{Election}/number")).Text);

        async Task<HttpStatusCode> PostAsync(string to, string token, string number)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, Pause);
            request.Headers.Authorization = CommandSignature.CreateHeader(token, number, to, Pause);
            using var response = await worker.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Admin_endpoints_do_not_exist_without_a_configured_admin_token()
    {
        await using var worker = await WorkerInProcess.StartLeaderAsync("--store memory --node-id n1");
        Assert.Equal(404, await worker.PostAsync("/election/leader-election-demo/resign", Token));
    }

    [Theory]
    [InlineData("pause")]
    [InlineData("cut")]
    public async Task A_leader_that_cannot_renew_steps_down_before_the_failover_and_later_rejoins(string fault)
    {
        await using var first = await StartAsync("n1");
        await first.WaitUntilLeaderAsync();
        await using var second = await StartAsync("n2");
        await Wait.UntilAsync(
            async () =>
                (await second.ElectionAsync()).GetProperty("leader").ValueKind != System.Text.Json.JsonValueKind.Null,
            "the second worker observes the leader");
        Assert.Equal(fault == "pause" ? 409 : 202, await second.PostAsync($"{Commands}/{fault}?for=1ms", Token));

        Assert.Equal(202, await first.PostAsync($"{Commands}/{fault}?for=10s", Token));
        await second.WaitUntilLeaderAsync();
        Assert.Equal(503, (await first.GetAsync("/leader")).Status);
        await Wait.UntilAsync(
            () => first.Output.Lines.Any(l => l.EndsWith("reason=expired", StringComparison.Ordinal)),
            "the first reports the expiry");
        await Wait.UntilAsync(
            () => first.Output.Lines.Any(l => l.Contains("NEW LEADER n2", StringComparison.Ordinal)),
            "the first sees the second lead");
        await Wait.UntilAsync(
            async () => (await first.GetAsync("/health")).Status == 200, "the first worker is healthy again");
    }

    [Theory]
    [InlineData("", 202)]
    [InlineData("?for=5m", 202)]
    [InlineData("?for=301s", 400)]
    [InlineData("?for=0s", 400)]
    [InlineData("?for=soon", 400)]
    public async Task The_duration_of_the_admin_pause_command_must_be_positive_and_at_most_five_minutes(
        string query, int status)
    {
        await using var worker =
            await WorkerInProcess.StartLeaderAsync("--store memory --node-id n1", $"ELECTION_ADMIN_TOKEN={Token}");
        Assert.Equal(status, await worker.PostAsync($"{Commands}/pause{query}", Token));
    }

    [Fact]
    public async Task The_admin_kill_command_terminates_the_worker_process_without_resigning()
    {
        await using var worker =
            new WorkerProcess($"--node-id n1 --lock-dir \"{_folder.Path}\"", $"ELECTION_ADMIN_TOKEN={Token}");
        await worker.WaitUntilListeningAsync();
        await Wait.UntilAsync(() => worker.BecameLeader, "the worker leads");
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{worker.Address}{Commands}/kill");
        request.Headers.Authorization = new("Bearer", Token);
        try
        {
            using var response = await http.SendAsync(request);
            Assert.Equal(202, (int)response.StatusCode);
        }
        catch (HttpRequestException)
        {
            // The kill can reset the connection before a slow client has read the response, and the client's retry is
            // then refused. The exit code proves that the command was accepted.
        }

        Assert.Equal(OperatingSystem.IsWindows() ? -1 : 128 + Signal.Kill, await worker.WaitForExitAsync());
        Assert.DoesNotContain(worker.Output, l => l.Contains("LOST LEADERSHIP", StringComparison.Ordinal));
    }

    private Task<WorkerInProcess> StartAsync(string nodeId) => WorkerInProcess.StartAsync(
        $"--lock-dir \"{_folder.Path}\" --node-id {nodeId} --lease-duration 6s", $"ELECTION_ADMIN_TOKEN={Token}");
}
