using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AspireElection.Dashboard.Nodes;
using AspireElection.Tests.Diagnostics;

namespace AspireElection.Tests.Page;

/// <summary>Tests the authorization, targets and results of failover tests that are started from the page.</summary>
[Suite(TestSuite.Smoke)]
public sealed class FailoverTestPageTests : PageTestBase
{
    private const string ResultsCaption = " results <span class=\"count\">";

    [Fact, Suite(TestSuite.Slow)]
    public async Task Resign_hands_over_between_real_processes_and_is_listed_with_its_leaderless_time()
    {
        var first = StartWorker("n1");
        await first.WaitUntilListeningAsync();
        await Wait.UntilAsync(() => first.BecameLeader, "n1 becomes the leader");
        await StartWorker("n2").WaitUntilListeningAsync();
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led", "Members <span class=\"count\">2</span>");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("resign")).Status);
        var page = await dashboard.PageAsync("data-state=\"changed\"", "Healthy: n2 has led");

        Assert.Contains("n2 became leader</td>", page, StringComparison.Ordinal);
        await Wait.UntilAsync(
            async () =>
                Regex.IsMatch(await dashboard.PageAsync(), "data-label=\"Leaderless time\"[^>]*>[\\d.]+ (ms|s)</td>"),
            "the leaderless time is shown");
        Assert.Contains(
            "<th role=\"rowheader\" scope=\"row\" class=\"lead-cell\">Resign</th>", page, StringComparison.Ordinal);
        // The banner is rendered before the table, so the first response with the result can have it only in the table.
        Assert.Matches(
            "(?s)Last test:</b> Resign on n1.*n2 became leader.*href=\"#drills\">All results",
            await dashboard.PageAsync());
        // The worker's output arrives through a pipe, possibly after the page has updated.
        await Wait.UntilAsync(
            () => first.Output.Any(l => l.EndsWith("reason=resigned", StringComparison.Ordinal)),
            "n1 prints that it resigned");

        // A selected member that is not the leader rejects the request.
        var member = Regex.Match(await admin.FormsAsync(), "<option value=\"(n1#[^\"]+)\"").Groups[1].Value;
        Assert.Equal(HttpStatusCode.Conflict, (await admin.SendAsync("pause", member)).Status);
        await dashboard.PageAsync(
            "data-drill=\"2\" data-state=\"refused\"",
            "rejected: the node is not the leader",
            "Pause renewals, 5 s");
    }

    [Fact]
    public async Task Unauthorized_and_invalid_requests_run_no_failover_test()
    {
        var worker = await LeaderAsync("--node-id n1", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        using var stranger = new Visitor(dashboard);
        Assert.DoesNotContain("method=\"post\"", await dashboard.PageAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.SendAsync("resign")).Status);
        admin.Http.DefaultRequestHeaders.Add("Origin", "https://elsewhere.example");
        Assert.Equal(HttpStatusCode.Forbidden, (await admin.SendAsync("resign")).Status);
        admin.Http.DefaultRequestHeaders.Clear();

        Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync("explode")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync("resign", node: "n9#1")).Status);

        Assert.DoesNotContain(
            ResultsCaption, await dashboard.PageAsync("Healthy: n1 has led"), StringComparison.Ordinal);
        Assert.True((await worker.ElectionAsync()).GetProperty("isLeader").GetBoolean());
    }

    [Fact]
    public async Task Duplicate_submission_runs_one_failover_test_and_redirects_to_the_selected_time_range()
    {
        await LeaderAsync("--node-id n1 --lease-duration 4s", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);
        var form = Visitor.Fields(await visitor.FormsAsync("24h"), "resign");

        var responses = await Task.WhenAll(visitor.SendAsync(form), visitor.SendAsync(form));
        Assert.All(
            responses,
            a =>
                Assert.Equal(
                    (HttpStatusCode.SeeOther, "./?range=24h#drills"),
                    (a.StatusCode, a.Headers.Location!.OriginalString)));
        await dashboard.PageAsync(ResultsCaption + "1<", "data-drill=\"1\" data-state=\"changed\"");

        // After the redirect, the page has a form with a new nonce.
        Assert.Equal(HttpStatusCode.SeeOther, (await visitor.SendAsync("resign")).Status);
        await dashboard.PageAsync(ResultsCaption + "2<");
        form["number"] = "";
        using var withoutNonce = await visitor.SendAsync(form);
        Assert.Equal(HttpStatusCode.BadRequest, withoutNonce.StatusCode);
    }

    [Fact]
    public async Task Failover_tests_precede_the_status_and_explain_how_to_get_access()
    {
        var dashboard = await AdminDashboardAsync();

        var page = await dashboard.PageAsync();

        Assert.Matches("(?s)>Failover tests</h2>.*read-only for you.*sign in.*<main id=\"board\"", page);
    }

    [Fact]
    public async Task An_observer_does_not_count_itself_and_says_so_in_the_footer()
    {
        var dashboard = await AdminDashboardAsync();

        await Wait.UntilAsync(async () => (await Files.ListAsync(Election, default)).Count == 1, "the observer joins");
        await JoinAsync("n1");

        await dashboard.PageAsync(">n1</th>", "Members <span class=\"count\">1</span>", "is not listed as a member.");
    }

    [Fact]
    public async Task Failover_test_forms_of_all_elections_but_the_first_are_collapsed()
    {
        var dashboard = await AdminDashboardAsync(null, "LOCK_NAME=a,b,c");
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);

        Assert.Matches(
            "(?s)id=\"drill-on-a\".*<details>.*id=\"drill-on-b\".*id=\"drill-on-c\".*</details>",
            await visitor.FormsAsync());
    }

    [Fact]
    public async Task Error_pages_link_back_to_the_election_page()
    {
        var dashboard = await AdminDashboardAsync();
        using var visitor = new Visitor(dashboard);
        Assert.Matches(
            "(?s)<h1>Commands require admin access.*href=\"./\">Back to the election page</a>",
            (await visitor.SendAsync("resign")).Text);

        await visitor.SignInAsync(PageToken);
        using var gone =
            await visitor.SendAsync(Visitor.Fields(await visitor.FormsAsync("1m"), "resign", node: "n1#a life before"));
        Assert.Equal(
            (HttpStatusCode.BadRequest, "text/html"), (gone.StatusCode, gone.Content.Headers.ContentType!.MediaType));
        var text = await gone.Content.ReadAsStringAsync();
        Assert.Contains("no longer exists. Reload the page.", text, StringComparison.Ordinal);
        Assert.Contains("href=\"./?range=1m\">Back to the election page</a>", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_token_an_observer_offers_no_failover_test_and_calls_no_node()
    {
        using var node = new StubHttpServer(_ => StubHttpServer.Http("200 OK", "1"));
        await LeadAsync(Files);
        await JoinAsync("n1", node.Address);
        var dashboard = await DashboardAsync(null, $"DASHBOARD_ADMIN_TOKEN={PageToken}");
        await dashboard.PageAsync("n1 has led", ">n1</th>");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        Assert.DoesNotContain("<button", await admin.FormsAsync(), StringComparison.Ordinal);
        foreach (var test in new[] { "pause", "cut", "kill", "all" })
            Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync(test)).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await admin.SendAsync("resign")).Status);
        Assert.Empty(node.Requests);
    }

    [Fact]
    public async Task A_page_keeps_showing_the_election_while_a_test_disconnects_its_own_node()
    {
        var dashboard = await AdminDashboardAsync(null, "AspireElection:Observer=false");
        await dashboard.PageAsync("page has led", "<a href=\"http://127.0.0.1:");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);
        var fields = Visitor.Fields(await admin.FormsAsync(), "cut");
        fields["for"] = "120";

        using var response = await admin.SendAsync(fields);

        Assert.Equal(HttpStatusCode.SeeOther, response.StatusCode);
        await JoinAsync("later");
        Assert.DoesNotContain("unavailable", await dashboard.PageAsync(">later</th>"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_token_appears_neither_on_the_election_page_nor_in_traces()
    {
        var captured = new ConcurrentQueue<string>();
        using var listener = Spans.Listen(
            span => captured.Enqueue($"{span.DisplayName} {string.Join(' ', span.TagObjects)}"),
            "Microsoft.AspNetCore",
            "System.Net.Http");
        await LeaderAsync("--node-id n1", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);
        await visitor.SendAsync("pause");
        captured.Enqueue(await visitor.FormsAsync());

        Assert.Contains(captured, t => t.Contains("/pause", StringComparison.Ordinal));
        Assert.DoesNotContain(captured, ContainsToken);

        static bool ContainsToken(string text) => text.Contains(WorkersToken, StringComparison.Ordinal) ||
            text.Contains(Uri.EscapeDataString(WorkersToken), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failover_test_result_reports_a_wrong_worker_admin_token_or_an_unreachable_node()
    {
        await LeaderAsync("--node-id n1 --lease-duration 1m", "ELECTION_ADMIN_TOKEN=one that is another");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);
        await visitor.SendAsync("resign");
        await dashboard.PageAsync("rejected: the node has another token than this page");

        // An address from the store is used only if it is a loopback address.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var closedEndpoint = closed.LocalEndPoint;
        // macOS drops connection attempts to a bound socket that does not listen, instead of refusing them.
        if (OperatingSystem.IsMacOS())
            closed.Close();
        using var remote = new StubHttpServer(_ => "");
        await JoinAsync("gone", $"http://{closedEndpoint}");
        await JoinAsync("away", remote.NonLoopbackAddress);
        using var other = new StubHttpServer(_ => StubHttpServer.Http("404 Not Found"));
        await JoinAsync("other", other.Address);
        await dashboard.PageAsync(">gone</th>", ">away</th>", ">other</th>");
        foreach (var node in new[] { "gone", "away", "other" })
            Assert.Equal(HttpStatusCode.Conflict, (await visitor.SendAsync("resign", node: $"{node}#1")).Status);
        await dashboard.PageAsync(
            $"not sent: {closedEndpoint} refused the connection",
            $"not sent: the address {remote.NonLoopbackAddress} is not a loopback address",
            "has no failover tests; it needs AddFailoverTests with a token, and MapFailoverTests");
        Assert.Empty(remote.Requests);
    }

    [Fact]
    public async Task A_command_for_an_ended_process_is_rejected_by_the_node_that_has_taken_its_address()
    {
        var worker = await LeaderAsync("--node-id n1 --lease-duration 1m", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        await JoinAsync("ended", $"{worker.Http.BaseAddress}");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync(">ended</th>");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        var (status, text) = await admin.SendAsync("resign", node: "ended#1");

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("another process has taken its address", text, StringComparison.Ordinal);
        Assert.True((await worker.ElectionAsync()).GetProperty("isLeader").GetBoolean());
    }

    [Theory]
    [InlineData("http://127.0.0.1:5081", true)]
    [InlineData("http://127.8.9.10:5081/", true)]
    [InlineData("http://localhost:5081", true)]
    [InlineData("https://[::1]:5081", true)]
    [InlineData("http://192.168.0.7:5081", false)]
    [InlineData("http://worker.example:5081", false)]
    [InlineData("http://127.0.0.1.example:5081", false)]
    [InlineData("http://user@127.0.0.1:5081", false)]
    [InlineData("http://127.0.0.1:5081/elsewhere", false)]
    [InlineData("http://127.0.0.1:5081?for=you", false)]
    [InlineData("ftp://127.0.0.1:5081", false)]
    [InlineData("127.0.0.1:5081", false)]
    [InlineData(null, false)]
    public void Failover_test_requests_are_sent_only_to_loopback_base_URLs(string? address, bool allowed) =>
        Assert.Equal(allowed, NodeClient.FindBaseUrl(address) is not null);
}
