using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;

namespace AspireElection.Tests.Page;

/// <summary>Tests a job's own page in an application with an authorization policy.</summary>
[Suite(TestSuite.Slow)]
public sealed class JobPageTests : IAsyncDisposable
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";
    private const string Method = nameof(SumInvoices);

    private readonly Replicas _replicas = new();
    private readonly ConcurrentQueue<DateTimeOffset> _succeeded = [];
    private volatile bool _fails = true;

    private static JobSchedule EverySecond => JobSchedule.Cron("* * * * * *", TimeZones.Berlin);

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task Only_an_admin_receives_stack_frames_and_the_user_who_has_paused_a_job()
    {
        _replicas.Extend = election => election
            .AddLeaderJob("invoices", JobSchedule.Once("1").InBackground(), SumInvoices, JobRetry.Never)
            .AddPartitionedJob("bill", EverySecond, 2, SumInvoices);
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);
        await _replicas.PostAsync(one, "shop/jobs/report/pause");
        string[] jobPages = [PageOf("invoices"), PageOf("bill"), PageOf("report")];

        var page = await ReadAsync(one, "./", " by 'the admin'", "id=\"frame/shop/invoices/", "id=\"frame/shop/bill/");
        Assert.Equal(2, Regex.Count(page, $@"at \S+{Method} in JobPageTests\.cs:\d+"));
        await ReadAsync(one, jobPages[0], Method, "System.IO.IOException");
        await ReadAsync(one, jobPages[1], Method, "Failed partitions");
        await ReadAsync(one, jobPages[2], "paused since", " by 'the admin'");
        using (var response = await _replicas.Http.GetAsync(new Uri(one.Root, jobPages[0])))
            Assert.True(response.Headers.CacheControl!.NoStore);
        // An admin shares the live updates with the readers.
        AssertNoAdminDetails(await ReadLiveAsync(one));

        await _replicas.SignInAsync(one, "customer");
        _replicas.Http.DefaultRequestHeaders.Add("Election-Admin", "policy");
        await ReadAsync(one, "./", "IOException:", "paused since");
        string[] others =
            ["./", "incident.md", "partitions.txt?election=shop&service=bill&index=0", "drills", "shop/jobs"];
        foreach (var path in jobPages.Concat(others))
        {
            using var response = await _replicas.Http.GetAsync(new Uri(one.Root, path));
            AssertNoAdminDetails(await response.Content.ReadAsStringAsync());
        }

        static void AssertNoAdminDetails(string response) =>
            Assert.DoesNotMatch($"{Method}|JobPageTests|the admin", response);
    }

    [Fact]
    public async Task Without_JavaScript_an_admin_retries_an_unfinished_run_and_returns_to_the_page_of_the_job()
    {
        _replicas.Extend = election => election.AddLeaderJob("invoices", EverySecond, SumInvoices, JobRetry.Never);
        var one = await _replicas.StartLeaderAsync("one");
        var two = await _replicas.StartAsync("two");
        await _replicas.SignInAsync(one);
        await ReadAsync(one, PageOf("invoices"), "name=\"retry-job\"");
        _fails = false;
        await Wait.UntilAsync(() => !_succeeded.IsEmpty, "a later run succeeds");

        var page = await ReadAsync(one, PageOf("invoices"), "The <b>invoice</b> server is down. Try later.");
        var (form, time) = Retry(page);
        var local = TimeZoneInfo.ConvertTime(time, EverySecond.Zone!);
        Assert.Matches(FormattableString.Invariant($"{local:HH:mm}(:{local:ss})? Europe/Berlin</time>"), page);
        Assert.DoesNotContain("<b>invoice", await _replicas.Http.GetStringAsync(new Uri(one.Root, PageOf("invoices"))));
        var response = await _replicas.PostAsync(two, "drills", form, SameOrigin);

        Assert.Equal(303, response.Status);
        var shown = local.ToString(local.Second == 0 ? "d MMM HH:mm" : "d MMM HH:mm:ss", CultureInfo.InvariantCulture);
        await ReadAsync(
            one, response.Location!, $">Requested a retry of 1 run of invoices for {shown} ", "Unfinished runs");
        await Wait.UntilAsync(
            async () => !(await ReadAsync(one, PageOf("invoices"))).Contains(form["retry-job"]), "the run is gone");
        Assert.Single(_succeeded, run => run == time);
        var again = await _replicas.PostAsync(one, "drills", form, SameOrigin);
        Assert.Equal(409, again.Status);
        Assert.Contains("Retry failed: there is no unfinished run", again.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_unfinished_runs_of_a_partitioned_job_are_grouped_by_time_and_retried_together()
    {
        string[] keys = ["<i>a</i>", "b", "c", "d", "e", "f", "g", "healthy"];
        _replicas.Extend = election => election.AddPartitionedJob(
            "bill",
            JobSchedule.Cron("*/3 * * * * *"),
            (_, _) => Task.FromResult(keys.AsEnumerable()),
            (context, token) => context.Partition!.Key == "healthy" ? Task.CompletedTask : SumInvoices(context, token),
            retry: JobRetry.Never);
        var one = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(one);
        const string Group = "7 partitions: <i>a</i>, b, c, d, e and 2 more";

        var page = await ReadAsync(one, PageOf("bill"), Group);
        _fails = false;
        var (form, time) = Retry(page[page.IndexOf(Group, StringComparison.Ordinal)..], page);
        Assert.Equal(303, (await _replicas.PostAsync(one, "drills", form, SameOrigin)).Status);

        await Wait.UntilAsync(() => _succeeded.Count(run => run == time) == 7, "the seven partitions are retried");
        await ReadAsync(one, "./", "*/3 * * * * * UTC", "formaction=\"confirm\" name=\"run-job\" value=\"bill\"");
    }

    [Theory]
    [InlineData("job?election=shop&job=invented")]
    [InlineData("job?election=invented&job=report")]
    [InlineData("job")]
    public async Task An_unknown_job_is_not_found_and_its_name_is_not_repeated(string path)
    {
        var one = await _replicas.StartLeaderAsync("one");
        await ReadAsync(one, PageOf("report"), "No run has ended yet.");

        using var response = await _replicas.Http.GetAsync(new Uri(one.Root, path));

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.DoesNotContain("invented", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static string PageOf(string job) => $"job?election=shop&job={job}";

    /// <summary>Returns the fields that the first Retry button of a part of the page submits, and its time.</summary>
    private static (Dictionary<string, string> Form, DateTimeOffset Time) Retry(string part, string? page = null)
    {
        var value = Regex.Match(part, "name=\"retry-job\" value=\"([^\"]+)\"").Groups[1].Value;
        var form = Replicas.Form(page ?? part, "retry-job", value);
        return (form, DateTimeOffset.Parse(value.Split('/')[1], CultureInfo.InvariantCulture));
    }

    private Task SumInvoices(JobContext context, CancellationToken stopping)
    {
        if (_fails)
            throw new IOException("The <b>invoice</b> server is down.\tTry later.");

        _succeeded.Enqueue(context.ScheduledTime);
        return Task.CompletedTask;
    }

    private async Task<string> ReadLiveAsync(Replicas.Replica replica)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var live = await _replicas.Http.GetStreamAsync(new Uri(replica.Root, "live"), timeout.Token);
        await using var board = new LiveBoardReader(live, timeout.Token);
        await board.UntilAsync("id=\"frame/shop/invoices/");
        return await board.NextAsync("the next update");
    }

    /// <summary>Waits until the decoded HTML contains all the given strings, and returns it.</summary>
    private async Task<string> ReadAsync(Replicas.Replica replica, string path, params string[] expected)
    {
        var page = "";
        await Wait.UntilAsync(
            async () =>
            {
                using var response = await _replicas.Http.GetAsync(new Uri(replica.Root, path));
                page = WebUtility.HtmlDecode(await response.Content.ReadAsStringAsync());
                return response.IsSuccessStatusCode && expected.All(page.Contains);
            },
            $"{path} has the expected content",
            () => $"missing: {string.Join(", ", expected.Where(s => !page.Contains(s, StringComparison.Ordinal)))}",
            within: TimeSpan.FromSeconds(90));
        return page;
    }
}
