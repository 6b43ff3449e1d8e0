using System.Net;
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
