using System.Text.RegularExpressions;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>
/// Selects <b>Run all tests</b> with the default lease duration, and compares everything that the page says with the
/// fault that is being injected.
/// </summary>
public abstract class RunAllTests(ElectionRun run, ITestOutputHelper output)
{
    private const string SteppedDown = @"^VICTIM, the leader of \S+, has stepped down\.$";
    private const string Warning = @"^VICTIM, the leader of \S+, has (stepped down|missed a renewal)\.$";
    private const string NoLeader = @"^\S+ has had no leader since \S+ UTC: ";

    private bool IsOnRedis => run.Store == "redis";

    /// <summary>The faults in the order of their injection. Each ends one term, whose leader is VICTIM.</summary>
    private Fault[] Faults
    {
        get
        {
            string[] expiry = IsOnRedis
                ? [@"^VICTIM, the leader of \S+, has missed a renewal\.$", $"{NoLeader}the lease of VICTIM expired"]
                : [];
            string[] silent = [SteppedDown, $"{NoLeader}VICTIM lost the lease", .. expiry];
            string[] dead =
            [
                @"^VICTIM, the leader of \S+, is not responding\.$",
                $"{NoLeader}(the term of VICTIM ended|VICTIM lost the lease)",
            ];
            return
            [
                new("Resign", "VICTIM (resigned|released the lease)", [SteppedDown, $"{NoLeader}the term of VICTIM"]),
                new("Pause renewals", "VICTIM stopped renewing its lease", silent),
                new("Disconnect from store", "VICTIM stopped renewing its lease", silent),
                new("Kill process", "the process of VICTIM exited", dead),
            ];
        }
    }

    [Fact]
    public async Task Every_banner_and_reason_is_true_of_the_injected_fault()
    {
        var states = await RecordAllTestsAsync();

        var leaders = states.Where(state => state.Term > 0).DistinctBy(state => state.Term).ToList();
        Assert.Equal(Faults.Length + 1, leaders.Count);
        var findings = states.Select(state => Judge(state, leaders)).OfType<string>().Distinct().ToList();
        foreach (var (fault, victim, successor) in Faults.Zip(leaders, leaders.Skip(1)))
        {
            var recorded = states.FindAll(state => state.TransitionTerm == successor.Term);
            Assert.NotEmpty(recorded);
            Assert.Contains(fault.Name == "Resign" ? "Last handover" : "Last failover", recorded[^1].Board);
            findings.AddRange(recorded.Select(state => state.Transition).Distinct()
                .Where(reason => !Matches(reason, $"^{fault.Reason}; {successor.Leader} took over", victim))
                .Select(reason => $"{fault.Name}: {reason}"));
        }

        Findings.AssertNone("The page said something untrue", findings);
        // A leader steps down a second before its lease expires, so the page can warn while it still shows that term.
        var paused = leaders[Array.FindIndex(Faults, fault => fault.Name == "Pause renewals")];
        Assert.Contains(states, state => state.Term == paused.Term && Matches(state.Sentence, Warning, paused));
        Assert.Equal(IsOnRedis, states.Exists(state => state.Board.Contains("unless renewed")));
        Assert.Equal(IsOnRedis, states.Exists(state => state.Sentence.Contains("has missed a renewal")));
        Assert.Equal(!IsOnRedis, states[^1].Board.Contains("Renewed in a database session"));
        Assert.Contains($"{leaders[^1].Term}", states[^1].Board);
    }

    private static bool Matches(string text, string pattern, PageState victim) =>
        Regex.IsMatch(text, pattern.Replace("VICTIM", victim.Leader, StringComparison.Ordinal));

    /// <summary>Returns a finding, or null if the banner is true.</summary>
    private string? Judge(PageState state, List<PageState> leaders)
    {
        if (state.Sentence.StartsWith("Healthy", StringComparison.Ordinal))
        {
            var current = leaders.FindLast(leader => leader.At <= state.At)?.Leader;
            var namesCurrent = state.Sentence.StartsWith($"Healthy: {current} has led ", StringComparison.Ordinal);
            return namesCurrent && state.Leader == current ? null : $"while {current} leads: {state.Sentence}";
        }

        var index = Array.FindIndex(Faults, fault => state.Command.StartsWith(fault.Name, StringComparison.Ordinal));
        if (index < 0)
            return $"before any fault: {state.Sentence}";

        var fault = Faults[index];
        var victim = leaders[index];
        var hasSuccessor = state.Term > victim.Term;
        var allowed = hasSuccessor ? fault.WarningsAfterTakeover : fault.Banners;
        return allowed.Any(pattern => Matches(state.Sentence, pattern, victim))
            ? null
            : $"{fault.Name} on {victim.Leader}: {state.Sentence}";
    }

    private async Task<List<PageState>> RecordAllTestsAsync()
    {
        await using var page = await run.OpenSettledAsync();
        var start = await page.WaitForCurrentStateAsync("the election is healthy", state => state.Condition == "fine");
        await page.Page.GetByRole(AriaRole.Button, new() { Name = "Run all tests" }).ClickAsync();
        List<PageState> states = [];
        await Wait.UntilAsync<PageState>("all tests have ended", TimeSpan.FromMinutes(5), async () =>
        {
            states.AddRange(await page.EvaluateAsync<PageState[]>("window.states.splice(0)"));
            var last = states[^1];
            var hasEnded = last.Board.Contains("Scorecard for") && !last.Board.Contains("tests completed");
            return (hasEnded ? last : null, last.Command);
        });
        states.RemoveAll(state => state.At < start.At);
        foreach (var state in states.DistinctBy(state => (state.Sentence, state.Transition)))
            output.WriteLine($"{state.When:HH:mm:ss.f} {state.Sentence} | {state.Transition}");

        page.AssertNoBrowserErrors();
        return states;
    }

    /// <param name="Name">The label of its button.</param>
    /// <param name="Reason">The pattern of the recorded reason.</param>
    /// <param name="Banners">The patterns of the banners that are true until another node leads.</param>
    private sealed record Fault(string Name, string Reason, string[] Banners)
    {
        /// <summary>A healthy successor gets no warning, but its predecessor may be cut off or restarting.</summary>
        public string[] WarningsAfterTakeover => Name is "Disconnect from store" or "Kill process"
            ? [@" UTC, but VICTIM stopped sending heartbeats\.$"]
            : [];
    }
}

public sealed class DefaultRedisRun() : ElectionRun("redis", "10s");

public sealed class DefaultPostgresRun() : ElectionRun("postgres", "10s");

public sealed class RedisRunAllTests(DefaultRedisRun run, ITestOutputHelper output)
    : RunAllTests(run, output), IClassFixture<DefaultRedisRun>;

public sealed class PostgresRunAllTests(DefaultPostgresRun run, ITestOutputHelper output)
    : RunAllTests(run, output), IClassFixture<DefaultPostgresRun>;
