using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Dashboard.Formatting;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>Tests the jobs table of the page.</summary>
[Suite(TestSuite.Smoke)]
public sealed class JobsTableTests : PageTestBase
{
    [Fact]
    public async Task The_page_stays_current_while_its_application_shuts_down()
    {
        var dashboard = await DashboardAsync(Memory);
        await dashboard.PageAsync("No workers have joined");
        dashboard.BeginShutdown();

        await LeadAsync(Memory);

        await dashboard.PageAsync("n1 has led leader-election-demo since");
    }

    [Fact]
    public async Task A_line_has_the_progress_and_the_next_run_and_the_page_of_its_job_has_the_full_error()
    {
        var term = await LeadAsync(Memory);
        var now = BootClock.Instance.GetUtcNow();
        var error = $"relation <products> exists {new string('x', 3000)} end of it";
        await WriteAsync(new JobState
        {
            Job = "reindex",
            Schedule = "every 60s",
            State = "running",
            Progress = 0.427,
            DurationsMs = [1, 5, 3],
            LastDurationMs = 3,
            LastRun = now,
            NextRun = now + TimeSpan.FromHours(2.5),
            LastNode = "n1",
            LastTerm = 7,
            Runs = 3,
        });
        await WriteAsync(new JobState
        {
            Job = "migrations",
            Schedule = "once",
            State = "failed",
            LastError = error,
            LastDurationMs = 1234,
            Runs = 1,
        });
        await WriteAsync(
            new JobState { Job = "overdue", Schedule = "every 1s", NextRun = now - TimeSpan.FromSeconds(5) });
        var dashboard = await DashboardAsync(Memory);

        var page =
            await dashboard.PageAsync(">reindex</a>", ">migrations</a>", "n1 has led leader-election-demo since");
        Assert.Contains(
            "<progress class=\"progress\" max=\"100\" value=\"42\" aria-label=\"Progress of reindex\">42 %</progress>",
            page,
            StringComparison.Ordinal);
        Assert.Matches("data-tick=\"in\" data-at=\"[^\"]+\">2 h 29 min</span>", page);
        Assert.Contains(
            "2 jobs run only on this node; the migrations ran on the holder of the migration lease",
            page,
            StringComparison.Ordinal);
        Assert.Contains(
            $"<pre>{WebUtility.HtmlEncode(error)}</pre>",
            await dashboard.Http.GetStringAsync(PageOf("migrations")),
            StringComparison.Ordinal);
        Assert.Matches("<span class=\"note\">\\s*due\\s*</span>", page);
        Assert.Contains("not scheduled", page, StringComparison.Ordinal);

        ValueTask WriteAsync(JobState state) =>
            Memory.WriteAsync(term, JobState.KeyPrefix + state.Job, state.ToJson(), CancellationToken.None);
    }

    [Fact]
    public async Task Last_twenty_job_runs_are_shown_as_bars_with_their_outcomes()
    {
        var term = await LeadAsync(Memory);
        var now = BootClock.Instance.GetUtcNow();
        var runs = Enumerable.Range(0, 25).Select(i => new PastRun
        {
            Started = now - TimeSpan.FromSeconds(25 - i),
            Node = "n1",
            Term = 1797993619423483,
            Outcome = i == 22 ? "failed" : "done",
            DurationMs = i,
            Error = i == 22 ? "no <space> left" : null,
        }).ToList();
        await Memory.WriteAsync(
            term,
            "jobs/reindex",
            new JobState { Job = "reindex", Schedule = "every 1s", LastRun = now, Runs = 25 }.ToJson(),
            CancellationToken.None);
        await Memory.WriteAsync(term, "jobs/reindex/runs", PastRun.ToJson(runs), CancellationToken.None);
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync("aria-label=\"Recent runs of reindex: 19 done, 1 failed\"");
        Assert.Equal(20, Regex.Count(page, @"M\d+ \d+h5v"));
        Assert.Matches(
            "(?s)<b data-outcome=\"failed\">failed</b>.{0,300}22 ms.{0,100}Term 1797993619423483\">n1" +
            ".{0,200}no &lt;space&gt; left",
            await dashboard.Http.GetStringAsync(PageOf("reindex")));
        // A waiting job shows the outcome of its last run, and its runs appear below the timeline.
        Assert.Contains("waiting, last run done", page, StringComparison.Ordinal);
        Assert.Contains("<p class=\"lane-job\" aria-hidden=\"true\">reindex</p>", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_jobs_come_first_and_healthy_ones_beyond_ten_lines_are_collapsed()
    {
        var term = await LeadAsync(Memory);
        for (var i = 0; i < 40; i++)
            await RecordedRun.WriteAsync(
                Memory, term, $"job-{i:00}", error: i is 17 or 38 ? "Line one.\nLine two." : null);
        var dashboard = await DashboardAsync(Memory);

        // The right edge of the timeline advances in steps, so it reaches the latest runs after the table does.
        var page = await dashboard.PageAsync("n1 has led", "30 more jobs without problems", "32 more jobs with runs");

        var visible = page[..page.IndexOf("<details", StringComparison.Ordinal)];
        Assert.Equal(
            "17 38 00 01 02 03 04 05 06 07",
            string.Join(' ', Regex.Matches(visible, @"job-(\d+)</a></th>").Select(match => match.Groups[1].Value)));
        Assert.Equal(40, Regex.Count(page, "</a></th>"));
        Assert.Matches($"<h1>.*but the jobs {LinkTo("job-17")} and {LinkTo("job-38")} failed", page);
        Assert.Matches(@"(?s)job-17</a></th>.*?IOException:</b>\s*Line one. Line two.", visible);
        Assert.Contains("every 30 min", visible, StringComparison.Ordinal);
        Assert.DoesNotContain("class=\"transitions\"", visible, StringComparison.Ordinal);
        Assert.Matches(@"(?s)""lane-job""[^>]*>job-17<.*>job-38<.*>job-00<.*and 32 more jobs with runs", page);

        static string LinkTo(string job) => $@"<a href=""job\?election={Election}&amp;job={job}"">{job}</a>";
    }

    [Fact]
    public async Task The_page_sends_stack_frames_only_to_an_admin()
    {
        await RecordedRun.WriteAsync(Files, await LeadAsync(Files), "report", "The disk is full.");
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("id=\"frame/");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        foreach (var path in new[] { "/", PageOf("report") })
        {
            Assert.Contains(RecordedRun.Frame, await admin.Http.GetStringAsync(path), StringComparison.Ordinal);
            Assert.DoesNotContain(
                RecordedRun.Frame, await dashboard.Http.GetStringAsync(path), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_embedded_page_links_a_trace_to_the_dashboard_that_the_AppHost_has_named()
    {
        await RecordedRun.WriteAsync(Memory, await LeadAsync(Memory), "report", error: null);
        var builder = WebApplication.CreateBuilder(
            ["--urls=http://127.0.0.1:0", "--ASPIRE_DASHBOARD_LINK=http://localhost:15080"]);
        builder.Logging.ClearProviders();
        builder.AddElection(Election, options => options.Observer = true).UseStore(Memory);
        var app = Own(builder.Build());
        app.MapElectionDashboard().AllowAnonymous();
        await app.StartAsync();
        using var http = new HttpClient();

        await Wait.UntilAsync(
            async () =>
            {
                using var response = await http.GetAsync($"{app.Urls.Single()}/election{PageOf("report")}");
                var page = await response.Content.ReadAsStringAsync();
                return page.Contains($"href=\"http://localhost:15080/traces/detail/{RecordedRun.TraceId}\"");
            },
            "the job's page links to the trace",
            within: TimeSpan.FromSeconds(90));
        await app.StopAsync();
    }

    [Theory]
    [InlineData("every 1800s", "every 30 min")]
    [InlineData("every 90061s", "every 1 d 1 h 1 min 1 s")]
    [InlineData("every 0.25s", "every 0.25 s")]
    [InlineData("every 0s", "every 0 s")]
    [InlineData("0 2 * * * UTC", "0 2 * * * UTC")]
    public void An_interval_is_shown_in_its_natural_units(string stored, string expected) =>
        Assert.Equal(expected, JobText.Schedule(stored));

    private static string PageOf(string job) => $"/job?election={Election}&job={job}";
}
