using System.Collections;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Tests.Page;

/// <summary>Tests elections with more members than the page lists.</summary>
[Suite(TestSuite.Smoke)]
public sealed class LargeElectionPageTests(ITestOutputHelper output) : PageTestBase
{
    [Fact]
    public async Task Leader_beyond_the_member_list_limit_is_still_listed_and_selectable()
    {
        await LeadAsync(Memory, "z-last");
        await JoinAsync("z-last", store: Memory);
        // Members with equal priority are sorted by ID.
        for (var i = 0; i < 250; i++)
            await JoinAsync($"n{i:000}", store: Memory);
        var dashboard = await AdminDashboardAsync(Memory);

        var page = await dashboard.PageAsync("Members <span class=\"count\">251</span>", "… and 50 more");

        Assert.Matches("(?s)>z-last</th>.*data-role=\"leader\">leader</span>", page);
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);
        Assert.Matches("<option value=\"z-last#[^\"]+\">z-last</option>", await visitor.FormsAsync());
    }

    [Fact]
    public void Status_summary_of_a_thousand_members_does_not_enumerate_the_member_list_per_member()
    {
        var now = FixedClock.Now;
        var members = new CountingList([.. Enumerable.Range(0, 1000).Select(i =>
            new Member(
                "e",
                new CandidateId($"n{i}", "1"),
                Role.Follower,
                0,
                null,
                0,
                now,
                i < 3 ? now.AddMinutes(-1) : now))]);
        var snapshot = Snapshots.Led("n5", 7, "14:03") with { Members = members };
        var status = StatusSummary.Create(snapshot, new FixedClock());
        Assert.Equal(
            "n5 has led e since 14:03:00 UTC, but n0, n1 and 1 more stopped sending heartbeats.", status.Headline);
        Assert.StartsWith(
            "1000 nodes (3 unresponsive), ",
            HealthSummary.Format(snapshot, LeadershipTimeline.Build(snapshot, new FixedClock()), now),
            StringComparison.Ordinal);
        Assert.InRange(members.EnumerationCount, 1, 10);
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task Live_updates_of_idle_elections_are_small()
    {
        string[] elections = [.. Enumerable.Range(0, 3).Select(i => $"e{i}")];
        foreach (var election in elections)
            await Memory.AcquireAsync(
                new Candidacy(election, new CandidateId("n0", "1"), TimeSpan.FromMinutes(5)), CancellationToken.None);
        await SendHeartbeatsAsync();
        var dashboard = await DashboardAsync(Memory, $"LOCK_NAME={string.Join(',', elections)}");
        await dashboard.PageAsync("all 3 elections have a leader");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var live = await dashboard.Http.GetStreamAsync("/live", timeout.Token);
        await using var board = new LiveBoardReader(live, timeout.Token);
        while (board.Lengths.Count < 14)
        {
            await board.NextAsync("the next update");
            // Every member sends a heartbeat, as it would once per lease duration.
            if (board.Lengths.Count % 4 == 0)
                await SendHeartbeatsAsync();
        }

        // The first server-sent event is the full page, and the next two may contain data that was still being read
        // from the store.
        Assert.InRange(board.Lengths[0], 30_000, 1_000_000);
        output.WriteLine($"{board.Lengths[0]} characters, then {string.Join(", ", board.Lengths.Skip(1))}");
        Assert.InRange(board.Lengths.Skip(3).Average(), 0, 1000);

        async Task SendHeartbeatsAsync()
        {
            foreach (var election in elections)
            {
                for (var i = 0; i < 100; i++)
                    await Memory.HeartbeatAsync(
                        new Member(election, new CandidateId($"n{i}", "1"), Role.Follower, 0, null, 0),
                        CancellationToken.None);
            }
        }
    }

    private sealed class CountingList(IReadOnlyList<Member> all) : IReadOnlyList<Member>
    {
        public int EnumerationCount { get; private set; }

        public int Count => all.Count;

        public Member this[int index] => all[index];

        public IEnumerator<Member> GetEnumerator()
        {
            EnumerationCount++;
            return all.GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
