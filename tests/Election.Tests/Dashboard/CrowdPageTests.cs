using System.Collections;
using System.Text.RegularExpressions;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard;

/// <summary>An election with more members than the page shows and asks.</summary>
public sealed class CrowdPageTests(ITestOutputHelper output) : PageFacts
{
    [Fact]
    public async Task A_leader_far_down_the_list_has_its_row_and_its_place_in_the_form_and_is_asked()
    {
        var worker = await LeaderAsync("--node-id z-last");
        using var asked = new AnsweringPort(_ => AnsweringPort.Http("404 Not Found"));
        using var notAsked = new AnsweringPort(_ => "");
        // Of one priority members are listed by their ids.
        for (var i = 0; i < 250; i++)
            await JoinAsync($"n{i:000}", i < 16 ? asked.Address : notAsked.Address);
        var dashboard = await AdminDashboardAsync();
        var version = Regex.Escape((await worker.ElectionAsync()).GetProperty("version").GetString()!);
        const string why = "It is not asked: only leaders and the first 16 members of an election are, 64 in all";
        await Wait.UntilAsync(
            async () => await dashboard.PageAsync("Members <span class=\"count\">251</span>", "… and 50 more") is var page
                && Regex.IsMatch(page, $"(?s)>z-last</th>.*data-role=\"leader\">leader</span>.*data-fact=\"version\">{version}</span>")
                && Regex.Count(page, $"title=\"{why}\"") == 2 * (200 - 16)
                && !page.Contains("not been asked yet", StringComparison.Ordinal),
            "the leader's row with its version, and why others have none");

        Assert.Empty(notAsked.Heard);
        using var visitor = new Visitor(dashboard);
        await visitor.OpenAsync(PageToken);
        Assert.Matches("<option value=\"z-last#[^\"]+\">z-last</option>", await visitor.FormsAsync());
    }

    [Fact]
    public void A_thousand_members_are_not_gone_through_for_each_of_them()
    {
        var now = FixedClock.Now;
        var members = new Crowd([.. Enumerable.Range(0, 1000).Select(i =>
            new Member("e", new CandidateId($"n{i}", "1"), Role.Follower, 0, null, 0, now, i < 3 ? now.AddMinutes(-1) : now))]);
        var picture = Pictures.Led("n5", 7, "14:03") with { Members = members };
        var verdict = Verdict.Of(picture, new FixedClock());
        Assert.Equal("n5 has led e since 14:03:00 UTC, but n0, n1 and 1 more fell silent.", verdict.Sentence);
        Assert.StartsWith("1000 nodes (3 silent), ", HealthLine.Of(picture, Course.Of(picture, new FixedClock()), now), StringComparison.Ordinal);
        Assert.InRange(members.Walks, 1, 10);
    }

    [Fact]
    public async Task An_open_page_at_rest_is_sent_next_to_nothing()
    {
        string[] elections = [.. Enumerable.Range(0, 3).Select(i => $"e{i}")];
        foreach (var election in elections)
            await Memory.AcquireAsync(new Candidacy(election, new CandidateId("n0", "1"), TimeSpan.FromMinutes(5)), CancellationToken.None);
        await BeatAsync();
        var dashboard = await DashboardAsync(Memory, $"LOCK_NAME={string.Join(',', elections)}");
        await dashboard.PageAsync("each of the 3 elections has a leader");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var live = await dashboard.Http.GetStreamAsync("/live", limit.Token);
        await using var board = new LiveBoardReader(live, limit.Token);
        while (board.Lengths.Count < 14)
        {
            await board.NextAsync("a second");
            // Each member beats, as it does once a lease.
            if (board.Lengths.Count % 4 == 0)
                await BeatAsync();
        }

        // The first event is the whole page; two more may show what was read meanwhile.
        Assert.InRange(board.Lengths[0], 30_000, 1_000_000);
        output.WriteLine($"{board.Lengths[0]} characters, then {string.Join(", ", board.Lengths.Skip(1))}");
        Assert.InRange(board.Lengths.Skip(3).Average(), 0, 1000);

        async Task BeatAsync()
        {
            foreach (var election in elections)
            {
                for (var i = 0; i < 100; i++)
                    await Memory.HeartbeatAsync(new Member(election, new CandidateId($"n{i}", "1"), Role.Follower, 0, null, 0), CancellationToken.None);
            }
        }
    }

    private sealed class Crowd(IReadOnlyList<Member> all) : IReadOnlyList<Member>
    {
        public int Walks { get; private set; }

        public int Count => all.Count;

        public Member this[int index] => all[index];

        public IEnumerator<Member> GetEnumerator()
        {
            Walks++;
            return all.GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
