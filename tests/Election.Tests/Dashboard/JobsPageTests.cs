using System.Text.RegularExpressions;
using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Dashboard;

/// <summary>Tests the jobs table of the page.</summary>
[Suite(TestSuite.Smoke)]
public sealed class JobsPageTests : PageTestBase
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
    public async Task Jobs_are_shown_with_duration_progress_next_run_and_the_full_error()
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
            await dashboard.PageAsync(">reindex</th>", ">migrations</th>", "n1 has led leader-election-demo since");
        Assert.Contains(
            "<progress class=\"progress\" max=\"100\" value=\"42\" aria-label=\"Progress of reindex\">42 %</progress>",
            page,
            StringComparison.Ordinal);
        Assert.Matches("data-tick=\"in\" data-at=\"[^\"]+\">2 h 29 min</span>", page);
        Assert.Contains(
            "2 jobs run only on this node; the migrations ran on the holder of the migration lease",
            page,
            StringComparison.Ordinal);
        Assert.Contains("1.2 s", page, StringComparison.Ordinal);
        Assert.Contains(
            $"<pre>{error.Replace("<", "&lt;", StringComparison.Ordinal)
                .Replace(">", "&gt;", StringComparison.Ordinal)}</pre>",
            page,
            StringComparison.Ordinal);
        Assert.Contains("<tr role=\"row\" id=\"job-leader-election-demo-migrations\">", page, StringComparison.Ordinal);
        Assert.Contains(
            "<tr role=\"row\" class=\"error\" id=\"error-leader-election-demo-migrations\">",
            page,
            StringComparison.Ordinal);
        Assert.Matches("<span class=\"secondary\">\\s*due\\s*</span>", page);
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

        var page = await dashboard.PageAsync("<legend class=\"visually-hidden\">Last runs of reindex</legend>");
        Assert.Equal(20, Regex.Count(page, "<input type=\"radio\" name=\"runs-leader-election-demo-reindex\""));
        Assert.Matches(
            "(?s)<b data-outcome=\"failed\">failed</b> on n1, term\\s*<span class=\"term\" " +
            "title=\"1797993619423483\" data-term=\"1797993619423483\">&#x2026;3483</span>.{0,40}took 22 " +
            "ms.{0,200}no &lt;space&gt; left",
            page);
        // A waiting job shows the outcome of its last run, and its runs appear below the timeline.
        Assert.Contains("waiting, last run done", page, StringComparison.Ordinal);
        Assert.Contains("<p class=\"lane-job\" aria-hidden=\"true\">reindex</p>", page, StringComparison.Ordinal);
    }
}
