using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;

namespace AspireElection.Tests.Page;

/// <summary>Tests the confirmation of a job command as a browser without JavaScript receives it.</summary>
public sealed class ConfirmationPageTests : IAsyncDisposable
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";

    private readonly Replicas _replicas = new();

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task A_confirmed_dismissal_of_all_runs_leaves_those_that_have_failed_since_its_question()
    {
        var replica = await StartAsync();
        await FailAsync(replica, 2020);
        await FailAsync(replica, 2021);
        const string Runs = "2 runs of invoices from 1 Jan 2020 02:00 UTC through 1 Jan 2021 02:00 UTC";

        var question = await _replicas.PostAsync(replica, "confirm", await DismissAllAsync(replica), SameOrigin);
        Assert.Contains($"<h1>Dismiss {Runs}?</h1>", question.Text, StringComparison.Ordinal);
        await FailAsync(replica, 2022);
        var confirmed = Replicas.Form(question.Text, "dismiss-range", "invoices");
        var response = await _replicas.PostAsync(replica, "drills", confirmed, SameOrigin);

        var page = await _replicas.Http.GetStringAsync(new Uri(replica.Root, response.Location));
        Assert.Contains($"role=\"status\">Dismissed {Runs}.</p>", page, StringComparison.Ordinal);
        await Wait.UntilAsync(async () => (await replica.JobAsync("invoices")).UnfinishedCount == 1, "one run is left");
    }

    [Fact]
    public async Task A_preview_needs_an_admin_and_the_origin_of_the_page()
    {
        var replica = await StartAsync();
        var form = await DismissAllAsync(replica);

        Assert.Equal(409, (await _replicas.PostAsync(replica, "confirm", form, SameOrigin)).Status);
        var forged = await _replicas.PostAsync(replica, "confirm", form, "Origin: https://other.example");
        Assert.Equal(403, forged.Status);
        await _replicas.SignInAsync(replica, "customer");
        Assert.Equal(403, (await _replicas.PostAsync(replica, "confirm", form, SameOrigin)).Status);
    }

    private static async Task FailAsync(Replicas.Replica replica, int year)
    {
        var time = new DateTimeOffset(year, 1, 1, 2, 0, 0, TimeSpan.Zero);
        await replica.Node.RunOccurrenceAsync("invoices", time);
        await Wait.UntilAsync(
            async () => (await replica.JobAsync("invoices")).UnfinishedRuns.Any(run => run.ScheduledTime == time),
            $"the run of {year} has failed");
    }

    private async Task<Replicas.Replica> StartAsync()
    {
        _replicas.Extend = election => election.AddLeaderJob(
            "invoices", JobSchedule.Cron("0 2 1 1 *"), (_, _) => throw new IOException("No route."), JobRetry.Never);
        var replica = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(replica);
        return replica;
    }

    private async Task<Dictionary<string, string>> DismissAllAsync(Replicas.Replica replica)
    {
        var page = await _replicas.Http.GetStringAsync(new Uri(replica.Root, "job?election=shop&job=invoices"));
        return Replicas.Form(page, "dismiss-range", "invoices");
    }
}
