using AspireElection.Benchmarks.Report;

namespace AspireElection.Tests.Benchmarks;

/// <summary>Tests the rule by which <c>./run bench --quick</c> detects a performance regression.</summary>
public sealed class ComparisonTests
{
    private const string Figure = "Redis: hand-over";

    [Fact]
    public void A_benchmark_ratio_more_than_50_percent_above_the_committed_baseline_is_a_regression()
    {
        Assert.True(Compare(committed: 1.2, 1.81).IsWorse);
        Assert.False(Compare(committed: 1.2, 1.79).IsWorse);
        Assert.False(Compare(committed: 1.2, 0.4).IsWorse);
    }

    [Fact]
    public void The_best_of_several_benchmark_measurements_is_compared_with_the_baseline()
    {
        Assert.False(Compare(committed: 1.2, 9, 1.3, 4).IsWorse);
        Assert.True(Compare(committed: 1.2, 9, 4).IsWorse);
    }

    private static Comparison Compare(double committed, params double[] measured) =>
        Assert.Single(Comparison.Of(Ratio(committed), [.. measured.Select(Ratio)]));

    private static Dictionary<string, double> Ratio(double ratio) => new() { [Figure] = ratio };
}
