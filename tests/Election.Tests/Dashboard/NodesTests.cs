using System.Text.RegularExpressions;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard;

/// <summary>What the page learns of the nodes from themselves, and where it links to.</summary>
public sealed class NodesTests : PageFacts
{
    [Fact]
    public async Task Members_show_version_and_round_trip_and_a_dash_with_the_reason_where_they_are_unknown()
    {
        // The page is complete only after a heartbeat, which the worker sends once per lease duration.
        var worker = await LeaderAsync("--node-id n1 --lease-duration 3s --node-timeout 10m");
        using var liar = new AnsweringPort(_ => AnsweringPort.Http($"302 Found\r\nLocation: {worker.Http.BaseAddress}election"));
        using var flood = new AnsweringPort(_ => AnsweringPort.Http("200 OK", $"[{new string(' ', 299_998)}]"));
        await JoinAsync("liar", liar.Address);
        await JoinAsync("flood", flood.Address);
        await JoinAsync("far", liar.ForeignAddress);
        await JoinAsync("mute");
        // An earlier life of it, whose port the worker has now.
        await JoinAsync("n1", $"{worker.Http.BaseAddress}");

        var dashboard = await DashboardAsync();
        var version = Regex.Escape((await worker.ElectionAsync()).GetProperty("version").GetString()!);
        // A busy machine may answer one question too late: what is shown after the next one counts.
        string[] wanted =
        [
            "data-fact=\"round-trip\"[^>]*>store (under )?[\\d.]+ m?s</span>", $"data-fact=\"version\">{version}</span>",
            "(?s)(title=\"It was not reached\">(store )?&#x2014;</span>.*){4}",
            "title=\"It is not asked: DASHBOARD_WORKER_HOSTS does not allow its host\">&#x2014;</span>", "title=\"This node has no address\">&#x2014;</span>",
            $"title=\"At {worker.Http.BaseAddress!.Authority} answers another node\">&#x2014;</span>",
            // A title alone is out of reach of keyboards and fingers.
            "<span class=\"unseen\">\\(It was not reached\\)</span>", "<span class=\"unseen\">\\(This node has no address\\)</span>",
        ];
        await Wait.UntilAsync(
            async () => await dashboard.PageAsync() is var page && wanted.All(w => Regex.IsMatch(page, w)) && Regex.Count(page, $">{version}</span>") == 1,
            string.Join(", ", wanted),
            within: TimeSpan.FromMinutes(1));
    }

    [Theory]
    [InlineData("worker-2", "http://localhost:15080/traces/resource/worker-2", "http://localhost:15080/structuredlogs/resource/worker-2")]
    [InlineData("my-laptop", null, null)]
    public void Replicas_of_Aspire_link_to_their_traces_and_logs(string node, string? traces, string? logs)
    {
        var link = new AspireLink(new Uri("http://localhost:15080/"));
        Assert.Equal((traces, logs), (link.Traces(node), link.Logs(node)));
        Assert.Null(new AspireLink(null).Traces(node));
    }

    [Fact]
    public async Task The_page_links_each_replica_and_the_election_where_the_Aspire_dashboard_is_known()
    {
        await LeaderAsync("", "OTEL_SERVICE_NAME=worker", "OTEL_RESOURCE_ATTRIBUTES=service.instance.id=2");
        var dashboard = await DashboardAsync(null, "ASPIRE_DASHBOARD_LINK=http://localhost:15080");
        await dashboard.PageAsync(
            "href=\"http://localhost:15080/traces/resource/worker-2\"", "href=\"http://localhost:15080/structuredlogs/resource/worker-2\"",
            "href=\"http://localhost:15080/traces/resource/worker\"");
        var plain = await DashboardAsync();
        Assert.DoesNotContain("/traces/resource/", await plain.PageAsync("worker-2 has led"), StringComparison.Ordinal);
    }
}
