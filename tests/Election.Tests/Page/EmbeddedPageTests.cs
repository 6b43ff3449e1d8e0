using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;
using static AspireElection.Tests.AspNetCore.Replicas;

namespace AspireElection.Tests.Page;

/// <summary>Tests the embedded page as a load balancer serves it: each request may reach another replica.</summary>
[Suite(TestSuite.Slow)]
public sealed class EmbeddedPageTests : IAsyncDisposable
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";

    private readonly Replicas _replicas = new();

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task A_form_from_one_replica_is_accepted_by_another_and_confirmed_by_the_first()
    {
        var one = await _replicas.StartLeaderAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(one);
        var page = await PageAsync(one, Button("pause-job", "report"), "on request", "none (disabled)");
        Assert.DoesNotMatch(Button("run-job", "archive"), page);

        var paused = await _replicas.PostAsync(two, "drills", Form(page, "pause-job", "report"), SameOrigin);
        Assert.Equal(303, paused.Status);
        page = await _replicas.Http.GetStringAsync(new Uri(one.Root, paused.Location));
        Assert.Contains(">Paused report.<", page, StringComparison.Ordinal);
        Assert.Contains("none (paused)", page, StringComparison.Ordinal);
        Assert.Matches(Button("resume-job", "report"), page);

        // The script reads the confirmation from the response.
        Assert.Equal(
            new(200, "Requested 1 run of report."),
            await _replicas.PostAsync(
                two, "drills", Form(page, "run-job", "report"), SameOrigin, "Election-Admin: policy"));
        await Wait.UntilAsync(async () => (await one.JobAsync("report")).Runs == 1, "the leader runs the job");
        await _replicas.PostAsync(two, "drills", Form(page, "resume-job", "report"), SameOrigin);
        Assert.False((await one.JobAsync("report")).IsPaused);
    }

    [Fact]
    public async Task A_refused_command_is_explained_in_the_response_to_the_form()
    {
        var one = await _replicas.StartLeaderAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(one);
        await one.Node.PauseJobAsync("reader");
        await one.WaitForAsync("reader", LeaderJobStatus.Paused);
        var page = await PageAsync(two, "one has led", Button("resume-job", "reader"), "1 job paused");
        Assert.DoesNotMatch(Button("run-job", "reader"), page);

        var run = await _replicas.PostAsync(one, "drills", Form(page, "run-job", "reader"), SameOrigin);
        Assert.Equal(409, run.Status);
        Assert.Contains("<h1>Run now failed: The service 'reader'", run.Text, StringComparison.Ordinal);
        var resign = await _replicas.PostAsync(two, "drills", Form(page, "drill", "resign"), SameOrigin);
        Assert.Equal(409, resign.Status);
        Assert.Contains("the request reached two, which controls only itself", resign.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_form_from_another_origin_is_rejected_and_a_link_cannot_add_text_to_the_page()
    {
        var one = await _replicas.StartAsync("one");
        await _replicas.SignInAsync(one);
        var form = Form(await PageAsync(one, Button("pause-job", "report")), "pause-job", "report");

        Assert.Equal(403, (await _replicas.PostAsync(one, "drills", form, "Origin: https://other.example")).Status);
        await _replicas.SignInAsync(one, "customer");
        Assert.Equal(403, (await _replicas.PostAsync(one, "drills", form, SameOrigin)).Status);
        Assert.False((await one.JobAsync("report")).IsPaused);

        await _replicas.SignInAsync(one);
        using var response =
            await _replicas.Http.GetAsync(new Uri(one.Root, "?accepted=run-job&election=shop&job=invented"));
        Assert.DoesNotContain("invented", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        // Under "no-referrer", a browser would hide the form's origin.
        Assert.Equal(["same-origin"], response.Headers.GetValues("Referrer-Policy"));
    }

    [Fact]
    public async Task If_every_node_is_on_standby_the_page_says_so_and_jobs_can_still_be_paused()
    {
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);
        await PageAsync(one, "one became the first leader", "none (disabled)");
        one.Node.Standby = true;

        var page = await PageAsync(one, ": all candidates are on standby.", "1 node (1 on standby)", ">standby</span>");
        Assert.DoesNotContain("2147483648", page, StringComparison.Ordinal);
        var paused = await _replicas.PostAsync(one, "drills", Form(page, "pause-job", "report"), SameOrigin);
        Assert.Equal(303, paused.Status);
        await PageAsync(one, Button("resume-job", "report"));
        Assert.EndsWith(
            "all candidates are on standby; 1 member (1 on standby); " +
            "3 jobs, none failed; paused: report; disabled: archive.\n",
            await _replicas.Http.GetStringAsync(new Uri(one.Root, "incident.md")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Partitioned_work_is_paused_resumed_and_run_through_the_form_and_the_admin_API()
    {
        ConcurrentDictionary<string, bool> ran = [];
        _replicas.Extend = election => election
            .AddPartitionedService<Reader>(4, options => options.Name = "relay")
            .AddPartitionedJob("sync", JobSchedule.Manual, 2, (context, _) =>
            {
                ran[context.Term.Election] = true;
                return Task.CompletedTask;
            });
        var one = await _replicas.StartAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(one);
        var page = await PageAsync(
            one, "4 partitions: 4 owned, 4 running", "2 partitions: 2 owned, 0 running", Button("run-job", "sync"));
        Assert.DoesNotContain(Button("run-job", "relay"), page, StringComparison.Ordinal);

        // The second replica has had no viewers, so it learns of the service only when it receives the form.
        var paused = await _replicas.PostAsync(two, "drills", Form(page, "pause-job", "relay"), SameOrigin);
        Assert.Equal(303, paused.Status);
        page = await _replicas.Http.GetStringAsync(new Uri(one.Root, paused.Location));
        Assert.Contains(">Paused relay.<", page, StringComparison.Ordinal);
        await PageAsync(one, Button("resume-job", "relay"), "4 partitions: 4 owned, 0 running");
        Assert.Equal(new(202, "resumed relay\n"), await _replicas.PostAsync(two, "shop/jobs/relay/resume"));
        await PageAsync(one, Button("pause-job", "relay"), "4 partitions: 4 owned, 4 running");

        Assert.Equal(202, (await _replicas.PostAsync(two, "shop/jobs/sync/run")).Status);
        await Wait.UntilAsync(() => ran.Count == 2, "both partitions have run", within: TimeSpan.FromSeconds(90));
    }

    [Fact]
    public async Task An_admin_sees_commands_and_no_word_of_failover_tests_even_after_a_resignation()
    {
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);
        var page = await PageAsync(
            one, "one has led", "<h2 id=\"run-a-drill-name\">Commands</h2>", "aria-label=\"Commands for shop\"");

        await _replicas.PostAsync(one, "drills", Form(page, "drill", "resign"), SameOrigin);

        page = await PageAsync(one, ">Resignations that reached this replica");
        Assert.DoesNotContain("failover test", page, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("not a member of any election", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_resignation_is_listed_in_the_table_and_never_advised_in_the_banner()
    {
        var one = await _replicas.StartLeaderAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(two);
        var form = Form(await PageAsync(two, "one has led"), "drill", "resign");

        await _replicas.PostAsync(two, "drills", form, SameOrigin);
        await _replicas.PostAsync(one, "shop/resign");

        var page = await PageAsync(two, "two has led", "data-state=\"refused\"");
        var aboveTable = page[..page.IndexOf("id=\"drills-caption\"", StringComparison.Ordinal)];
        Assert.DoesNotContain("try again", aboveTable, StringComparison.Ordinal);
        Assert.DoesNotContain("Last command", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_without_admin_access_reads_no_word_of_failover_tests_in_the_notice_or_a_refusal()
    {
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);
        var form = Form(await PageAsync(one, Button("pause-job", "report")), "pause-job", "report");
        await _replicas.SignInAsync(one, "customer");

        var page = await PageAsync(one, ">Commands</h2>", "read-only for you. To give commands, sign in");
        var refusal = await _replicas.PostAsync(one, "drills", form, SameOrigin);

        Assert.DoesNotContain("failover test", page, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("<h1>Commands require admin access", refusal.Text, StringComparison.Ordinal);
    }

    private static string Button(string command, string job) => $"name=\"{command}\" value=\"{job}\"";

    private async Task<string> PageAsync(Replica replica, params string[] expected)
    {
        var page = "";
        await Wait.UntilAsync(
            async () => expected.All((page = await _replicas.Http.GetStringAsync(replica.Root)).Contains),
            "the page has the expected content",
            () => $"missing: {string.Join(", ", expected.Where(s => !page.Contains(s, StringComparison.Ordinal)))}",
            within: TimeSpan.FromSeconds(90));
        return page;
    }
}
