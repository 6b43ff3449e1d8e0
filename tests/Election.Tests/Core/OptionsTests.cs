using AspireElection.Stores.InProcess;

namespace AspireElection.Tests.Core;

public sealed class OptionsTests
{
    [Fact]
    public void All_invalid_options_are_reported_together_each_with_its_value_and_allowed_range()
    {
        var problems = ElectionOptionsValidator.Problems("no spaces", new ElectionOptions
        {
            NodeId = "",
            LeaseDuration = TimeSpan.FromSeconds(10),
            Margin = TimeSpan.FromSeconds(10),
            RenewPeriod = TimeSpan.FromSeconds(6),
            RetryPeriod = TimeSpan.FromSeconds(10),
            DrainLimit = TimeSpan.FromSeconds(-1),
            NodeTimeout = TimeSpan.FromSeconds(10),
        });
        Assert.Equal(
            ["Election", "NodeId", "Margin", "RenewPeriod", "RetryPeriod", "DrainLimit", "NodeTimeout"],
            problems.Select(p => p.Setting));
        Assert.Equal(
            new ElectionOptionsProblem("RetryPeriod", "10s", "above 0, below the lease duration of 10s"), problems[4]);
    }

    /// <summary>
    /// Checks the heartbeat interval, election timeout, node timeout and related durations at each limit and just
    /// beyond it.
    /// </summary>
    [Theory]
    [InlineData("LeaseDuration", 99, "LeaseDuration")]
    [InlineData("LeaseDuration", 100, null)]
    [InlineData("LeaseDuration", 86_400_000, null)]
    [InlineData("Margin", 0, null)]
    [InlineData("Margin", 3_333, null)]
    [InlineData("Margin", 3_334, "RenewPeriod")]
    [InlineData("Margin", -1, "Margin")]
    [InlineData("RenewPeriod", 4_500, null)]
    [InlineData("RenewPeriod", 4_501, "RenewPeriod")]
    [InlineData("RenewPeriod", 1, null)]
    [InlineData("RenewPeriod", 0, "RenewPeriod")]
    [InlineData("RetryPeriod", 9_999, null)]
    [InlineData("RetryPeriod", 10_000, "RetryPeriod")]
    [InlineData("RetryPeriod", 0, "RetryPeriod")]
    [InlineData("NodeTimeout", 10_001, null)]
    [InlineData("NodeTimeout", 10_000, "NodeTimeout")]
    [InlineData("NodeTimeout", 5_000, "NodeTimeout")]
    [InlineData("DrainLimit", 86_400_000, null)]
    [InlineData("StarvationLimit", 0, null)]
    [InlineData("StarvationLimit", -1, "StarvationLimit")]
    [InlineData("StarvationLimit", 86_400_001, "StarvationLimit")]
    [InlineData("DrainLimit", 0, null)]
    [InlineData("DrainLimit", -1, "DrainLimit")]
    public void Duration_options_are_validated_against_a_10_second_lease_duration_and_against_each_other(
        string setting, int milliseconds, string? problem)
    {
        var options = new ElectionOptions { NodeId = "a" };
        typeof(ElectionOptions).GetProperty(setting)!.SetValue(options, TimeSpan.FromMilliseconds(milliseconds));
        Assert.Equal(problem, ElectionOptionsValidator.Problems("jobs", options).SingleOrDefault()?.Setting);
    }

    public static TheoryData<string> Durations =>
        [
            .. typeof(ElectionOptions).GetProperties()
                .Where(p => (Nullable.GetUnderlyingType(p.PropertyType) ?? p.PropertyType) == typeof(TimeSpan))
                .Select(p => p.Name),
        ];

    [Theory]
    [MemberData(nameof(Durations))]
    public void A_duration_option_above_24_hours_or_far_below_0_is_reported_as_invalid_without_throwing(string setting)
    {
        foreach (var invalid in (TimeSpan[])
        [
            TimeSpan.MaxValue,
            TimeSpan.FromHours(24) + TimeSpan.FromTicks(1),
            TimeSpan.MinValue,
            -TimeSpan.FromDays(2),
        ])
        {
            var options = new ElectionOptions { NodeId = "a b" };
            typeof(ElectionOptions).GetProperty(setting)!.SetValue(options, invalid);
            var problems = ElectionOptionsValidator.Problems("jobs", options);
            Assert.Equal(["NodeId", setting], problems.Select(p => p.Setting));
            Assert.Equal("at most 24h, and not below 0", problems[1].Allowed);
        }
    }

    [Fact]
    public void A_longer_lease_needs_a_longer_node_timeout_and_a_shorter_lease_a_shorter_renew_period()
    {
        var options = new ElectionOptions
        {
            NodeId = "a",
            RenewPeriod = TimeSpan.FromSeconds(2),
            NodeTimeout = TimeSpan.FromSeconds(20),
        };
        Assert.Empty(ElectionOptionsValidator.Problems("jobs", options));
        options.LeaseDuration = TimeSpan.FromSeconds(20);
        Assert.Equal("NodeTimeout", Assert.Single(ElectionOptionsValidator.Problems("jobs", options)).Setting);
        options.LeaseDuration = TimeSpan.FromSeconds(4);
        Assert.Equal("RenewPeriod", Assert.Single(ElectionOptionsValidator.Problems("jobs", options)).Setting);
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("A-z_0.9", true)]
    [InlineData("", false)]
    [InlineData("ä", false)]
    [InlineData("a b", false)]
    [InlineData("a\n", false)]
    [InlineData("a/b", false)]
    public void An_election_or_node_name_allows_only_ASCII_letters_digits_dots_underscores_and_hyphens(
        string name, bool allowed) =>
        Assert.Equal(allowed, ElectionOptionsValidator.IsName(name));

    [Fact]
    public void An_election_or_node_name_has_at_most_128_characters()
    {
        Assert.True(ElectionOptionsValidator.IsName(new string('a', 128)));
        Assert.False(ElectionOptionsValidator.IsName(new string('a', 129)));
    }

    [Fact]
    public async Task A_candidate_rejects_invalid_options_and_a_second_start()
    {
        await using var store = new InProcessStore(TimeProvider.System);
        var exception = Assert.Throws<ArgumentException>(
            () => new Candidate("jobs", store, new ElectionOptions { NodeId = "a b", LeaseDuration = TimeSpan.Zero }));
        Assert.Contains("NodeId is 'a b'", exception.Message, StringComparison.Ordinal);
        Assert.Contains("LeaseDuration is 0s", exception.Message, StringComparison.Ordinal);
        await using var candidate = new Candidate("jobs", store, new ElectionOptions { NodeId = "a" });
        await candidate.StartAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(candidate.StartAsync);
    }
}
