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
        Assert.Equal(HttpStatusCode.OK, await admin.OpenAsync(PageToken));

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
        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("pause", member)).Status);
        await dashboard.PageAsync(
            "data-drill=\"2\" data-state=\"refused\"",
            "rejected: the node is not the leader (409)",
            "Pause renewals, 5 s");

        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("run-job")).Status);
        await dashboard.PageAsync(
            "data-drill=\"3\" data-state=\"obeyed\"",
            "Run now: stale-members",
            "n2 accepted the job",
            "Recent runs of stale-members");
    }

    [Fact]
    public async Task Unauthorized_and_invalid_requests_run_no_failover_test()
    {
        var worker = await LeaderAsync("--node-id n1", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var admin = new Visitor(dashboard);
        await admin.OpenAsync(PageToken);

        using var stranger = new Visitor(dashboard);
        Assert.DoesNotContain("method=\"post\"", await dashboard.PageAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.SendAsync("resign")).Status);
        foreach (var token in new[] { "the page's own tokem", "", WorkersToken, PageToken })
            Assert.Equal(HttpStatusCode.Unauthorized, await stranger.OpenAsync(token));
        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.SendAsync("resign", key: new string('0', 64))).Status);

        Assert.Equal(HttpStatusCode.Forbidden, (await admin.SendAsync("resign", key: "")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await admin.SendAsync("resign", key: admin.Key[..^4] + "zzzz")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync("resign", host: "elsewhere.example")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync("explode")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await admin.SendAsync("resign", node: "n9#1")).Status);
        Assert.Equal(
            HttpStatusCode.BadRequest, await admin.Http.StatusAsync($"/admin?token={PageToken}", "elsewhere.example"));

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
        await visitor.OpenAsync(PageToken);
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

        Assert.Matches("(?s)>Failover tests</h2>.*read-only for you.*dashboard-admin:.*<main id=\"board\"", page);
    }

    [Fact]
    public async Task The_footer_of_a_standalone_page_says_that_it_is_no_member()
    {
        var dashboard = await AdminDashboardAsync();

        Assert.Contains("is not a member of any election.", await dashboard.PageAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failover_test_forms_of_all_elections_but_the_first_are_collapsed()
    {
        var dashboard = await DashboardAsync(
            null, "LOCK_NAME=a,b,c", $"DASHBOARD_ADMIN_TOKEN={PageToken}", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        using var visitor = new Visitor(dashboard);
        await visitor.OpenAsync(PageToken);

        Assert.Matches(
            "(?s)id=\"drill-on-a\".*<details>.*id=\"drill-on-b\".*id=\"drill-on-c\".*</details>",
            await visitor.FormsAsync());
    }

    [Fact]
    public async Task Error_pages_link_back_to_the_election_page()
    {
        var dashboard = await AdminDashboardAsync();
        using var visitor = new Visitor(dashboard);
        Assert.Contains(
            "<h1>Commands and failover tests require admin access to the election page.</h1>",
            (await visitor.SendAsync("resign")).Text,
            StringComparison.Ordinal);
        using var wrong = await visitor.Http.GetAsync("/admin?token=another");
        Assert.Contains(
            "href=\"./\">Back to the election page</a>",
            await wrong.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);

        await visitor.OpenAsync(PageToken);
        using var gone =
            await visitor.SendAsync(Visitor.Fields(await visitor.FormsAsync("1m"), "resign", node: "n1#a life before"));
        Assert.Equal(
            (HttpStatusCode.BadRequest, "text/html"), (gone.StatusCode, gone.Content.Headers.ContentType!.MediaType));
        var text = await gone.Content.ReadAsStringAsync();
        Assert.Contains("no longer exists. Reload the page.", text, StringComparison.Ordinal);
        Assert.Contains("href=\"./?range=1m\">Back to the election page</a>", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Admin_link_works_once_and_the_admin_key_it_issues_is_invalid_for_another_page_instance()
    {
        var dashboard = await AdminDashboardAsync();
        using var visitor = new Visitor(dashboard);
        using (var prefetch = new HttpRequestMessage(HttpMethod.Get, $"/admin?token={PageToken}")
        {
            Headers = { { "Sec-Purpose", "prefetch;prerender" } },
        })
        using (var unused = await visitor.Http.SendAsync(prefetch))
            Assert.Equal(HttpStatusCode.ServiceUnavailable, unused.StatusCode);
        Assert.Equal(HttpStatusCode.OK, await visitor.OpenAsync(PageToken));
        Assert.Matches("^[0-9a-f]{64}$", visitor.Key);

        // This visitor found the already used admin link in a log or in a browser history.
        using var late = new Visitor(dashboard);
        Assert.Equal(HttpStatusCode.Unauthorized, await late.OpenAsync(PageToken));

        using var form = new FormUrlEncodedContent([new("key", visitor.Key)]);
        using var created = await visitor.Http.PostAsync("/admin", form);
        var link = Regex.Match(
            await created.Content.ReadAsStringAsync(),
            "<code>http://127.0.0.1:[0-9]+/admin\\?token=([0-9a-f]+)</code>").Groups[1].Value;
        Assert.Equal(
            [HttpStatusCode.OK, HttpStatusCode.Unauthorized], [await late.OpenAsync(link), await late.OpenAsync(link)]);
        using var none = new FormUrlEncodedContent([new("key", "")]);
        using var refused = await visitor.Http.PostAsync("/admin", none);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);

        var another = await AdminDashboardAsync();
        using var guest = new Visitor(another);
        Assert.Equal(HttpStatusCode.Forbidden, (await guest.SendAsync("resign", key: visitor.Key)).Status);
    }

    [Theory]
    [InlineData(null, null, "<code>DASHBOARD_ADMIN_TOKEN and ELECTION_ADMIN_TOKEN</code>")]
    [InlineData(PageToken, null, "without <code>ELECTION_ADMIN_TOKEN</code>")]
    [InlineData(null, WorkersToken, "without <code>DASHBOARD_ADMIN_TOKEN</code>")]
    public async Task Page_names_the_missing_admin_token_variables(string? page, string? workers, string expected)
    {
        var dashboard = await DashboardAsync(null, $"DASHBOARD_ADMIN_TOKEN={page}", $"ELECTION_ADMIN_TOKEN={workers}");
        using var visitor = new Visitor(dashboard);
        Assert.Contains(expected, await dashboard.PageAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, await visitor.OpenAsync(page ?? ""));
        Assert.Equal(HttpStatusCode.Forbidden, (await visitor.SendAsync("resign")).Status);
    }

    [Fact]
    public async Task Admin_tokens_appear_neither_on_the_election_page_nor_in_traces()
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
        await visitor.OpenAsync(PageToken);
        await visitor.SendAsync("pause");
        captured.Enqueue(await visitor.FormsAsync());

        Assert.Contains(captured, t => t.Contains("/admin", StringComparison.Ordinal));
        Assert.DoesNotContain(captured, ContainsToken);

        static bool ContainsToken(string text) => new[] { PageToken, WorkersToken }.Any(token =>
            text.Contains(token, StringComparison.Ordinal) ||
            text.Contains(Uri.EscapeDataString(token), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Failover_test_result_reports_a_wrong_worker_admin_token_or_an_unreachable_node()
    {
        var worker = await LeaderAsync("--node-id n1 --lease-duration 1m", "ELECTION_ADMIN_TOKEN=one that is another");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Healthy: n1 has led");
        using var visitor = new Visitor(dashboard);
        await visitor.OpenAsync(PageToken);
        await visitor.SendAsync("resign");
        await dashboard.PageAsync(
            "rejected: the node and the election page have different values of ELECTION_ADMIN_TOKEN (401)");

        // An address from the store is used only if it is a loopback address and the expected node responds there.
        var port = worker.Http.BaseAddress!.Port;
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var closedEndpoint = closed.LocalEndPoint;
        // macOS drops connection attempts to a bound socket that does not listen, instead of refusing them.
        if (OperatingSystem.IsMacOS())
            closed.Close();
        using var remote = new StubHttpServer(_ => "");
        await JoinAsync("gone", $"http://{closedEndpoint}");
        await JoinAsync("away", remote.NonLoopbackAddress);
        await JoinAsync("other", $"http://127.0.0.1:{port}");
        await dashboard.PageAsync(">gone</th>", ">away</th>", ">other</th>");
        foreach (var node in new[] { "gone", "away", "other" })
            Assert.Equal(HttpStatusCode.SeeOther, (await visitor.SendAsync("resign", node: $"{node}#1")).Status);
        await dashboard.PageAsync(
            $"not sent: {closedEndpoint} refused the connection",
            $"not sent: the address {remote.NonLoopbackAddress} is not a loopback address",
            $"not sent: a different node responded at 127.0.0.1:{port}");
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
        Assert.Equal(allowed, NodeClient.CommandUrl(address) is not null);
}
