using System.Text.RegularExpressions;

namespace AspireElection.Tests.Conventions;

/// <summary>Checks that the README repeats only figures that the benchmark page currently has.</summary>
public sealed partial class FigureTests
{
    [Fact]
    public void Every_time_in_the_readme_results_is_in_a_table_of_the_benchmark_page()
    {
        var readme = Manual.Read("README.md");
        var results = readme[readme.IndexOf("\n## Failover times\n", StringComparison.Ordinal)..];
        var measured = Manual.Read("docs/reference/benchmarks.md").Split('|').Select(cell => cell.Trim()).ToHashSet();

        var times = MeasuredTime().Matches(results).Select(match => match.Value).ToList();

        Assert.NotEmpty(times);
        Assert.All(times, time => Assert.Contains(time, measured));
    }

    // The lease duration is a setting, not a measurement.
    [GeneratedRegex(@"(?<!lease duration of |[\d.])\d[\d.]* m?s\b")]
    private static partial Regex MeasuredTime();
}
