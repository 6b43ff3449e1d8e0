using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Jobs;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Tests the job commands of an election page whose host is an observer without jobs.</summary>
[Suite(TestSuite.Smoke)]
public sealed class JobCommandPageTests : PageTestBase
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_is_stored_although_the_leader_is_unreachable_or_absent(bool hasLeader)
    {
        var term = await LeadAsync(Files, "unreachable");
        await Files.WriteAsync(term, "jobs/stale-members", """{"job":"stale-members","schedule":"manual"}""", default);
        await Files.WriteAsync(term, "jobs/migrations", """{"job":"migrations","schedule":"once"}""", default);
        if (!hasLeader)
            await Files.ReleaseAsync(term, default);
        var dashboard = await AdminDashboardAsync();
        var page = await dashboard.PageAsync("name=\"pause-job\" value=\"stale-members\"", ">migrations</a>");
        // Only a node that has the migrations can run them.
        Assert.DoesNotContain("value=\"migrations\"", page, StringComparison.Ordinal);
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("pause-job")).Status);
        await dashboard.PageAsync("data-state=\"paused\"");
        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("run-job")).Status);
        Assert.Equal(HttpStatusCode.SeeOther, (await admin.SendAsync("resume-job")).Status);
        await dashboard.PageAsync("name=\"pause-job\" value=\"stale-members\"");
        Assert.NotNull((await JobCommands.ReadOrNoneAsync(Files, Election, default)).RunRequestOf("stale-members"));
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task The_time_and_key_of_an_occurrence_are_stored_and_refusals_are_explained()
    {
        // The key contoso is in New York, and fabrikam in Berlin.
        const string Night = "2020-01-01T09:00:00+02:00";
        var worker = Own(new WorkerProcess(
            $"--lock-dir \"{Folder}\" --node-id n1 --lease-duration 10s",
            $"ELECTION_ADMIN_TOKEN={WorkersToken}",
            "AspireElection__Jobs__invoices__Schedule=0 2 1 1 *"));
        await worker.WaitUntilListeningAsync();
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("3 partitions: 3 owned", ">n1</th>");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);

        const string Run = "run-occurrence-job";
        Assert.Contains("occurrence", await SendAsync(HttpStatusCode.BadRequest, Run, "2020-01-01T03:00:00Z"));
        Assert.Contains(
            "has no partition", await SendAsync(HttpStatusCode.BadRequest, Run, Night, key: "contoso&key=fabrikam"));
        Assert.Contains(
            "no unfinished run", await SendAsync(HttpStatusCode.Conflict, "dismiss-job", job: $"invoices/{Night}"));

        await SendAsync(HttpStatusCode.SeeOther, Run, Night, key: "contoso");
        Assert.Equal(["contoso"], await ListRequestedAsync(hourInUtc: 7));
        await SendAsync(HttpStatusCode.SeeOther, Run, "2020-01-01T01:00:00Z");
        Assert.Equal(["fabrikam"], await ListRequestedAsync(hourInUtc: 1));

        async Task<string> SendAsync(
            HttpStatusCode expected, string command, string time = "", string key = "", string job = "invoices")
        {
            var fields = Visitor.Fields(await admin.FormsAsync(), command);
            fields[command] = job;
            fields["time"] = time;
            fields["partition"] = key;
            using var response = await admin.SendAsync(fields);
            Assert.Equal(expected, response.StatusCode);
            return Regex.Match(await response.Content.ReadAsStringAsync(), "(?<=<h1>.* failed: ).*").Value;
        }

        async Task<IEnumerable<string>> ListRequestedAsync(int hourInUtc)
        {
            var request = (await JobCommands.ReadOrNoneAsync(Files, Election, default))
                .BackfillsOf("invoices").Requests[^1];
            Assert.Equal(new DateTimeOffset(2020, 1, 1, hourInUtc, 0, 0, TimeSpan.Zero), request.At);
            string[] tenants = ["contoso", "fabrikam"];
            return tenants.Where(tenant => request.AppliesTo(tenant, existed: false));
        }
    }
}
