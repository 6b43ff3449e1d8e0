using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Partitions;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Page.StoredPartitions;

namespace AspireElection.Tests.Page;

/// <summary>Tests how the standalone election page shows partitioned services.</summary>
[Suite(TestSuite.Smoke)]
public sealed class PartitionPageTests(ITestOutputHelper output) : PageTestBase
{
    private const string Lookup = $"/partitions.txt?election={Election}&service=relay";

    private StoredPartitions Relay => field ??= new(Memory, Election, "relay");

    [Fact]
    public async Task The_page_shows_owners_counts_moves_failures_and_problems()
    {
        await LeadAsync(Memory, "b");
        await Relay.PlanAsync(PartitionPlan.Unassigned(6) with
        {
            Assignments = [new(Node("a"), Node("b"), IsMoving: true), .. Owners("a", "b", "b", "b"), default],
            Moves =
            [
                new(FixedClock.Now, Node("c"), Node("a"), 2, IsFailover: true),
                new(FixedClock.Now, Node("a"), Node("b"), 1, IsFailover: false),
            ],
            KeyError = "no database",
        });
        await Relay.ReportAsync("a", "ro");
        await Relay.ReportAsync("b", "w-rfw");
        await Relay.RecordErrorAsync("3", "the queue is full");
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync(
            "6 partitions: 4 owned, 2 running, 1 failed, 1 moving, 1 waiting for a lease, 1 unassigned",
            "<b>a</b> <span>2 owned, 1 running</span>",
            "<b>b</b> <span>2 owned, 1 running, 1 failed</span>",
            "the queue is full</p>",
            "the keys stay as they were: no database",
            ">relay</a> need attention");

        Assert.Matches(
            "(?s)>handover</b> <span>1 partition from a to b<.*>failover</b> <span>2 partitions from c to a<", page);
        var color = Regex.Match(page, "class=\"(n\\d)\"[^>]*>\\s*(</rect>)?</svg>\\s*b is the leader").Groups[1].Value;
        Assert.Matches($"<li class=\"{color}\" data-status=\"running\"\\s+title=\"2: running on b\"", page);
        Assert.Equal(
            """
            Partition 0: running on a, moving to b
            Partition 1: owned by a, not running
            Partition 2: running on b
            Partition 3: failed on b
            Partition 4: assigned to b, which is waiting for the lease
            Partition 5: unassigned

            """.ReplaceLineEndings("\n"),
            await dashboard.Http.GetStringAsync(Lookup));
    }

    [Fact]
    public async Task Keys_and_errors_are_shown_as_text_and_a_lookup_does_not_repeat_its_query()
    {
        const string hostile = "<img src=x>\"\n\u202e";
        await LeadAsync(Memory);
        await Relay.PlanAsync(new(1, 0, [hostile, "", new string('k', 5000)], Owners("a", "a", "a")));
        await Relay.ReportAsync("a", "frr");
        await Relay.RecordErrorAsync(hostile, "<script>x</script>");
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync("&lt;script&gt;x", @"&lt;img src=x&gt;&quot;\u000a\u202e");

        Assert.DoesNotMatch("<img|<script>|&#x202E;|k{300}", page);
        Assert.Equal(
            "Partition <img src=x>\"\\u000a\\u202e: failed on a\n" +
            "Last success: none\nNext run: none\nLast error: <script>x</script>\n",
            await dashboard.Http.GetStringAsync($"{Lookup}&key={Uri.EscapeDataString(hostile)}"));
        Assert.Equal("Partition \"\": running on a\n", await dashboard.Http.GetStringAsync($"{Lookup}&key="));
        Assert.Equal("There is no such partition.\n", await dashboard.Http.GetStringAsync($"{Lookup}&key=other"));
        Assert.Equal("There is no such partition.\n", await dashboard.Http.GetStringAsync($"{Lookup}&index=3"));
        using var invalid = await dashboard.Http.GetAsync($"{Lookup}&index=-1");
        using var unknown = await dashboard.Http.GetAsync($"{Lookup}2");
        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.NotFound), (invalid.StatusCode, unknown.StatusCode));
    }

    [Fact]
    public async Task With_4096_interleaved_partitions_the_page_and_its_patches_stay_small()
    {
        const int count = 4096;
        await LeadAsync(Memory);
        await Relay.PlanAsync(PartitionPlan.Unassigned(count));
        for (var node = 0; node < 4; node++)
            await Relay.ReportAsync($"n{node}", States(node));
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync("4096 partitions: 4096 owned, 4096 running");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var live =
            new LiveBoardReader(await dashboard.Http.GetStreamAsync("/live", timeout.Token), timeout.Token);
        await live.UntilAsync("4096 running");
        List<int> patchLengths = [];
        // A subscriber that falls behind receives the whole board again, so not every change has to be a patch.
        for (var stopped = 1; stopped <= 5; stopped++)
        {
            await Relay.ReportAsync("n0", WithStopped(States(0), stopped));
            await live.UntilAsync($"{count - stopped} running");
            if (!live.WasFull)
                patchLengths.Add(live.Lengths[^1]);
        }

        output.WriteLine($"page: {page.Length} characters; events: {string.Join(", ", live.Lengths)}");
        Assert.InRange(page.Length, 0, 50_000);
        Assert.InRange(page.Count(c => c == '<'), 0, 1000);
        Assert.NotEmpty(patchLengths);
        Assert.All(patchLengths, length => Assert.InRange(length, 1, 2999));
        var index = PartitionHash.IndexOf("customer-7", count);
        Assert.Equal(
            $"The key hashes to partition {index}: running on n{index % 4}\n",
            await dashboard.Http.GetStringAsync($"{Lookup}&key=customer-7"));

        static IEnumerable<char> States(int node) => Enumerable.Range(0, count).Select(i => i % 4 == node ? 'r' : '-');

        static char[] WithStopped(IEnumerable<char> running, int stopped)
        {
            var states = running.ToArray();
            for (var each = 0; each < stopped; each++)
                states[2000 + (each * 4)] = 'o';

            return states;
        }
    }

    [Fact]
    public async Task A_failing_read_of_one_service_keeps_its_last_map_and_does_not_affect_the_rest_of_the_page()
    {
        var store = new InterceptedStore(Memory);
        await LeadAsync(Memory);
        await Relay.PlanAsync(PartitionPlan.Unassigned(2));
        await Relay.ReportAsync("n1", "rr");
        var dashboard = await DashboardAsync(store);
        await dashboard.PageAsync("2 owned, 2 running");

        store.OnRead = ledger =>
        {
            if (ledger.Contains("..relay..", StringComparison.Ordinal))
                throw new StoreUnavailableException("Access is denied.");
        };
        await new StoredPartitions(Memory, Election, "former").PlanAsync(PartitionPlan.Unassigned(3));

        var page = await dashboard.PageAsync(
            "<b>The partitions cannot be read.</b> Access is denied.",
            "Showing the partitions at",
            "2 owned, 2 running",
            "No node runs the partitions of former.",
            "Healthy: n1 has led");
        Assert.Equal(1, Regex.Count(page, "former"));
        Assert.StartsWith(
            "This may be out of date.", await dashboard.Http.GetStringAsync(Lookup), StringComparison.Ordinal);
        store.OnRead = null;
        await Relay.ReportAsync("n1", "ro");
        Assert.DoesNotContain(
            "cannot be read", await dashboard.PageAsync("2 owned, 1 running"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_election_without_partitioned_work_does_not_mention_partitions()
    {
        await LeadAsync(Memory);

        var page = await (await DashboardAsync(Memory)).PageAsync("n1 has led");

        Assert.DoesNotMatch("(?s)<body.*partition", page);
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task The_page_of_an_observer_pauses_the_service_of_a_demo_worker()
    {
        var worker = StartWorker("n1");
        await worker.WaitUntilListeningAsync();
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("12 partitions: 12 owned, 12 running", ">n1</th>");
        using var admin = new Visitor(dashboard);
        await admin.SignInAsync(PageToken);
        var fields = Visitor.Fields(await admin.FormsAsync(), "pause-job");
        fields["job"] = "counters";

        using var response = await admin.SendAsync(fields);

        await dashboard.PageAsync(
            "name=\"resume-job\" value=\"counters\"",
            "12 partitions: 12 owned, 0 running");
    }

    [Fact]
    public void A_path_merges_adjacent_cells_and_starts_each_row_at_an_absolute_position() =>
        Assert.Equal("M0 0.5h2m3 0h1m25 0h1M0 1.5h1M3 3.5h1", new CellGrid(100).PathOf([0, 1, 5, 31, 32, 99]));

    private static Assignment[] Owners(params string[] nodes) => [.. nodes.Select(node => new Assignment(Node(node)))];
}
