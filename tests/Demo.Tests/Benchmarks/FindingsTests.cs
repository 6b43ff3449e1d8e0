using AspireElection.Benchmarks.Report;

namespace AspireElection.Tests.Benchmarks;

/// <summary>Tests how <c>./run bench --commit-table --only PART</c> merges a repeated part into a full run.</summary>
public sealed class FindingsTests
{
    private static readonly Findings s_fullRun = CreateRun("aaaaaaa", ("handovers", 3), ("failovers", 20));

    [Fact]
    public void A_part_that_was_repeated_on_the_same_commit_replaces_only_its_own_figures()
    {
        var merged = s_fullRun.With(CreateRun("aaaaaaa", ("failovers", 25)), ["failovers"]);

        Assert.Equal([3, 25], merged.Rows.Select(row => row.Median));
    }

    [Fact]
    public void A_table_names_the_commits_on_which_it_was_measured()
    {
        var merged = s_fullRun.With(CreateRun("bbbbbbb", ("cache", 25)), ["cache"]);

        Assert.Equal("Measured on commit aaaaaaa.", merged.Caption(["handovers", "failovers"]));
        Assert.Equal("Measured on commit bbbbbbb.", merged.Caption(["cache"]));
        Assert.Equal("Measured on commits aaaaaaa and bbbbbbb.", merged.Caption(["handovers", "cache"]));
    }

    [Fact]
    public void Repeating_a_part_changes_only_the_commit_of_that_part()
    {
        var merged = s_fullRun
            .With(CreateRun("bbbbbbb", ("cache", 25), ("failovers", 21)), ["cache", "failovers"])
            .With(CreateRun("ccccccc", ("cache", 24)), ["cache"]);

        Assert.Equal("Measured on commit bbbbbbb.", merged.Caption(["failovers"]));
        Assert.Equal("Measured on commit ccccccc.", merged.Caption(["cache"]));
    }

    private static Findings CreateRun(string commit, params (string Part, double Value)[] results)
    {
        var machine = new Machine(2, 8, "Linux", "6.1", "10.0", new Dictionary<string, string>(), commit, 0, 0);
        var figures = results.Select(result => new Figure(result.Part, "ms", [result.Value]) { Part = result.Part });
        return new Findings(Quick: false, Rounds: 1, default, Seconds: 60, machine, Row.Of([.. figures]), [], [], []);
    }
}
