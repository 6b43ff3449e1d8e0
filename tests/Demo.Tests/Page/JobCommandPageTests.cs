using System.Net;
using AspireElection.Jobs;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Tests the job commands of the standalone election page.</summary>
[Suite(TestSuite.Smoke)]
public sealed class JobCommandPageTests : PageTestBase
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Another_worker_receives_the_command_if_the_leader_is_unreachable_or_absent(bool hasLeader)
    {
        var term = await LeadAsync(Files, "unreachable");
        await Files.WriteAsync(term, "jobs/stale-members", """{"job":"stale-members","schedule":"manual"}""", default);
        await Files.WriteAsync(term, "jobs/migrations", """{"job":"migrations","schedule":"once"}""", default);
        if (!hasLeader)
            await Files.ReleaseAsync(term, default);
        Own(await WorkerInProcess.StartAsync(
            $"--lock-dir \"{Folder}\" --node-id n2 --observer true", $"ELECTION_ADMIN_TOKEN={WorkersToken}"));
        var dashboard = await AdminDashboardAsync();
        var page = await dashboard.PageAsync(">n2</th>", "name=\"pause-job\" value=\"stale-members\"");
        Assert.Contains("name=\"run-job\" value=\"migrations\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("name=\"pause-job\" value=\"migrations\"", page, StringComparison.Ordinal);
        using var admin = new Visitor(dashboard);
        await admin.OpenAsync(PageToken);

        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("pause-job")).Status);
        await dashboard.PageAsync("Pause: stale-members", "n2 accepted the job command", "data-state=\"paused\"");
        await admin.SendAsync("run-job");
        await admin.SendAsync("resume-job");
        await dashboard.PageAsync(
            "data-drill=\"2\" data-state=\"obeyed\"",
            "data-drill=\"3\" data-state=\"obeyed\"",
            "name=\"pause-job\" value=\"stale-members\"");
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task A_worker_receives_the_time_and_key_of_an_occurrence_and_its_refusals_are_explained()
    {
        const string Night = "2020-01-01T04:00:00+02:00";
        var worker = Own(new WorkerProcess(
            $"--lock-dir \"{Folder}\" --node-id n1 --lease-duration 10s",
            $"ELECTION_ADMIN_TOKEN={WorkersToken}",
            "AspireElection__Jobs__invoices__Schedule=0 2 1 1 *"));
        await worker.WaitUntilListeningAsync();
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("3 partitions: 3 owned", ">n1</th>");
        using var admin = new Visitor(dashboard);
        await admin.OpenAsync(PageToken);

        await SendAsync("run-occurrence-job", "invoices", "2020-01-01T03:00:00Z");
        await dashboard.PageAsync("the time is not a past occurrence");
        await SendAsync("run-occurrence-job", "invoices", Night, key: "contoso&key=fabrikam");
        await dashboard.PageAsync("the job has no such key");
        await SendAsync("dismiss-job", $"invoices/{Night}");
        await dashboard.PageAsync("the run is no longer unfinished, or is still being attempted");

        await SendAsync("run-occurrence-job", "invoices", Night, key: "contoso");
        await dashboard.PageAsync("data-drill=\"4\" data-state=\"obeyed\"");
        Assert.Equal(["contoso"], await ListRequestedAsync());
        await SendAsync("run-occurrence-job", "invoices", Night);
        await dashboard.PageAsync("data-drill=\"5\" data-state=\"obeyed\"");
        Assert.Equal(["contoso", "fabrikam"], await ListRequestedAsync());

        async Task SendAsync(string command, string job, string time = "", string key = "")
        {
            var fields = Visitor.Fields(await admin.FormsAsync(), command);
            fields[command] = job;
            fields["time"] = time;
            fields["partition"] = key;
            using var response = await admin.SendAsync(fields);
            Assert.Equal(HttpStatusCode.SeeOther, response.StatusCode);
        }

        async Task<IEnumerable<string>> ListRequestedAsync()
        {
            var request = (await JobCommands.ReadOrNoneAsync(Files, Election, default))
                .BackfillsOf("invoices").Requests[^1];
            Assert.Equal(new DateTimeOffset(2020, 1, 1, 2, 0, 0, TimeSpan.Zero), request.At);
            string[] tenants = ["contoso", "fabrikam"];
            return tenants.Where(tenant => request.AppliesTo(tenant, existed: false));
        }
    }

    [Fact]
    public async Task A_command_is_reported_as_not_sent_if_no_worker_is_running()
    {
        var term = await LeadAsync(Files);
        await Files.WriteAsync(term, "jobs/stale-members", """{"job":"stale-members","schedule":"manual"}""", default);
        await Files.ReleaseAsync(term, default);
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync(">stale-members</a>", "on request");
        using var admin = new Visitor(dashboard);
        await admin.OpenAsync(PageToken);

        await admin.SendAsync("pause-job");

        await dashboard.PageAsync("not sent: no worker is running");
    }
}
