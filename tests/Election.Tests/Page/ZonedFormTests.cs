using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.AspNetCore;

namespace AspireElection.Tests.Page;

/// <summary>Tests the forms and the admin API for keys that are due at the same time on different dates.</summary>
public sealed class ZonedFormTests : IAsyncDisposable
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";

    private readonly Replicas _replicas = new();

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task A_confirmed_date_runs_and_dismisses_that_date_of_each_key()
    {
        var replica = await StartAsync();
        await ConfirmAsync(replica, "run-occurrence-job", ("time", "2 March 2020"));
        await ConfirmAsync(replica, "run-occurrence-job", ("time", "2020-03-04"));
        var question = await ConfirmAsync(replica, "run-occurrence-job", ("time", "3 Mar 2020"));
        const string Runs = "2 runs of invoices for 3 Mar 2020 02:00 in each key's time zone (keys east, west)";
        Assert.Contains($"<h1>Start {Runs}?</h1>", question, StringComparison.Ordinal);
        await UntilUnfinishedAsync(replica, 6);

        question = await ConfirmAsync(replica, "dismiss-range", ("from", "3 Mar 2020"), ("through", "3 Mar 2020"));

        Assert.Contains($"<h1>Dismiss {Runs}?</h1>", question, StringComparison.Ordinal);
        await UntilUnfinishedAsync(replica, 4);
        var left = await replica.Node.GetUnfinishedRunsAsync("invoices").ToListAsync();
        Assert.Equal([2, 4, 2, 4], left.Select(run => run.ScheduledTime.Day));
    }

    [Theory]
    [InlineData("dismiss-range", "from")]
    [InlineData("run-occurrence-job", "time")]
    public async Task A_time_without_a_zone_is_refused_although_the_job_is_in_UTC(string button, string field)
    {
        var replica = await StartAsync();

        var response = await PreviewAsync(replica, button, (field, "3 Mar 2020 02:00"));

        Assert.Equal(400, response.Status);
        Assert.Contains("can mean more than one time. Enter a date, such as", response.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_admin_API_takes_dates_and_names_the_keys_that_a_time_omits()
    {
        var replica = await StartAsync();
        const string Job = "shop/jobs/invoices";

        var date = await _replicas.PostAsync(replica, $"{Job}/run-occurrence?scheduledTime=2020-03-03");
        var time = await _replicas.PostAsync(replica, $"{Job}/run-occurrence?scheduledTime=2020-03-01T12:00:00Z");
        await UntilUnfinishedAsync(replica, 4);
        var listed = await _replicas.Http.GetStringAsync(new Uri(replica.Root, $"{Job}/unfinished?through=2020-03-01"));
        var dismissal = await _replicas.PostAsync(replica, $"{Job}/unfinished/dismiss?from=2020-03-03");

        Assert.Contains("requested a run of invoices for 2020-03-03.", date.Text, StringComparison.Ordinal);
        Assert.Contains("names the key: held.", time.Text, StringComparison.Ordinal);
        Assert.Matches("""^\[{"key":"west","scheduledTime":"2020-03-01T02:00:00-10:00"[^{]*$""", listed);
        Assert.Contains("from 2020-03-03. Unfinished runs: 2.", dismissal.Text, StringComparison.Ordinal);
    }

    private static Task UntilUnfinishedAsync(Replicas.Replica replica, int count) => Wait.UntilAsync(
        async () => (await replica.JobAsync("invoices")).UnfinishedCount == count, $"{count} runs are unfinished");

    private async Task<Replicas.Replica> StartAsync()
    {
        PartitionKey[] keys =
        [
            new("east") { TimeZone = "Pacific/Kiritimati" },
            new("west") { TimeZone = "Pacific/Honolulu" },
            new("held") { IsPaused = true },
        ];
        _replicas.Extend = election => election.AddPartitionedJob(
            "invoices",
            JobSchedule.Cron("0 2 1-4 3 *"),
            (_, _) => Task.FromResult<IEnumerable<PartitionKey>>(keys),
            (_, _) => throw new IOException("No route."),
            retry: JobRetry.Never);
        var replica = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(replica);
        await Wait.UntilAsync(
            async () => (await ReadPageAsync(replica)).Contains("id=\"zones\"", StringComparison.Ordinal),
            "the page has the zones");
        return replica;
    }

    private async Task<string> ReadPageAsync(Replicas.Replica replica)
    {
        using var response = await _replicas.Http.GetAsync(new Uri(replica.Root, "job?election=shop&job=invoices"));
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<Replicas.Response> PreviewAsync(
        Replicas.Replica replica, string button, params (string Name, string Value)[] fields)
    {
        var form = Replicas.Form(await ReadPageAsync(replica), button, "invoices");
        foreach (var (name, value) in fields)
            form[name] = value;

        return await _replicas.PostAsync(replica, "confirm", form, SameOrigin);
    }

    /// <summary>Submits a form, confirms it and returns the page with the question.</summary>
    private async Task<string> ConfirmAsync(
        Replicas.Replica replica, string button, params (string Name, string Value)[] fields)
    {
        var question = (await PreviewAsync(replica, button, fields)).Text;
        var confirmed = Replicas.Form(question, button, "invoices");
        Assert.Equal(303, (await _replicas.PostAsync(replica, "drills", confirmed, SameOrigin)).Status);
        return question;
    }
}
