using System.Net.Sockets;
using System.Text;
using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Verifies that neither malformed store records nor stalled clients break the page for other users.</summary>
[Suite(TestSuite.Smoke)]
public sealed class UntrustedInputTests : PageTestBase
{
    [Fact]
    public async Task Malformed_store_records_are_rendered_as_text_and_do_not_hide_valid_records()
    {
        var term = await LeadAsync(Files);
        await JoinAsync("n1");
        await JoinAsync("tomorrow");
        var member = Directory.GetFiles(Folder, "*.member", SearchOption.AllDirectories)
            .Single(f => File.ReadAllText(f).Contains("tomorrow", StringComparison.Ordinal));
        var written = await File.ReadAllTextAsync(member);
        await File.WriteAllTextAsync(
            member, written.Replace($"{DateTimeOffset.UtcNow.Year}-", "9999-", StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(member)!, "nobody.member"), "{}");

        await WriteAsync("whole", """{"job":"whole","schedule":"once","state":"done"}""");
        await WriteAsync(
            "bare",
            """{"job":"whole","schedule":"once","state":null,"durationsMs":null,"nextRun":"9999-12-31T23:59:59Z"}""");
        await WriteAsync("empty", "{}");
        await WriteAsync(
            "odd",
            """{"job":"odd","schedule":"on\u001b[2Jce\nnow","lastNode":"\u202Eevil","lastTerm":""" +
            """1,"lastRun":"2026-01-01T00:00:00Z","state":"failed","lastError":"line\nnext\u202e"}""");
        await WriteAsync(
            "odd" + PastRun.KeySuffix,
            """[null,{"started":"2026-01-01T00:00:00Z","node":"n\u0007","term":1,"outcome":"done"}]""");
        await Files.AppendAsync(
            term,
            Transition.Log,
            $$"""{"term":{{term.Token}},"node":"n1","at":"2026-01-01T00:00:00Z"}""",
            10,
            CancellationToken.None);

        var dashboard = await DashboardAsync();
        var page = await dashboard.PageAsync(
            "n1 has led", ">whole</a>", ">bare</a>", ">odd</a>", ">tomorrow</th>", @"on\u001b[2Jce now",
            @"line next\u202e");
        Assert.Contains("Members <span class=\"count\">2</span>", page, StringComparison.Ordinal);
        Assert.Matches("empty</a> and <a[^>]*>odd</a> failed and tomorrow stopped sending heartbeats", page);
        var jobPage = await dashboard.Http.GetStringAsync($"/job?election={Election}&job=odd");
        Assert.All([@"\u202eevil", "line&#xA;next\\u202e", @"n\u0007"], text => Assert.Contains(text, jobPage));
        page += jobPage;
        Assert.DoesNotContain(page, c => char.IsControl(c) && c is not ('\n' or '\r' or '\t') || c == '\u202e');

        await using var worker = await WorkerInProcess.StartAsync($"--lock-dir \"{Folder}\" --node-id n2");
        Assert.NotEqual(0, (await worker.JobsAsync()).GetArrayLength());

        async Task WriteAsync(string job, string state) =>
            await Files.WriteAsync(term, JobState.KeyPrefix + job, state, CancellationToken.None);
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task Long_job_list_is_truncated_and_a_client_that_never_reads_live_updates_is_disconnected()
    {
        var term = await LeadAsync(Memory);
        for (var i = 0; i < 2000; i++)
            await Memory.WriteAsync(
                term,
                $"{JobState.KeyPrefix}job-{i:0000}",
                new JobState { Job = "", Schedule = "once", State = i == 1999 ? "failed" : "done" }.ToJson(),
                CancellationToken.None);
        var dashboard = await DashboardAsync(Memory);
        var page = await dashboard.PageAsync(
            "Jobs <span class=\"count\">2000</span>", "… and 1500 more", ">job-0000</a>", ">job-1999</a>");
        Assert.InRange(page.Length, 1, 600_000);

        using var idle = new TcpClient { ReceiveBufferSize = 4096 };
        await idle.ConnectAsync("127.0.0.1", dashboard.Http.BaseAddress!.Port);
        await idle.GetStream().WriteAsync(Encoding.ASCII.GetBytes("GET /live HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        await Wait.UntilAsync(() => dashboard.SubscriberCount == 1, "the client is subscribed");
        // Keep changing the jobs until the live updates fill the socket buffers of the client that never reads.
        var change = 0;
        await Wait.UntilAsync(
            async () =>
            {
                change++;
                for (var i = 0; i < 100; i++)
                    await WriteAsync(
                        $"job-{i:0000}",
                        new JobState
                        {
                            Job = "",
                            Schedule = new string((char)('a' + change % 26), 500),
                            State = "done",
                        });
                return dashboard.SubscriberCount == 0;
            },
            "the client is disconnected",
            within: TimeSpan.FromSeconds(60));

        async Task WriteAsync(string job, JobState state) =>
            await Memory.WriteAsync(term, JobState.KeyPrefix + job, state.ToJson(), CancellationToken.None);
    }
}
