using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Tests.Partitions;

/// <summary>Pins what is stored, because nodes of different releases must agree on it.</summary>
public sealed class PartitionFormatTests
{
    private const string Plan =
        """{"format":1,"version":7,"count":0,"keys":["a",null,"b"],"nodes":[{"nodeId":"x","incarnation":"1"},""" +
        """{"nodeId":"y","incarnation":"2"}],"owners":[0,-1,1],"successors":[1,-1,-1],"moving":[0],"moves":[{"at":""" +
        """ "2030-01-01T00:00:00+00:00","from":0,"to":1,"count":1,"isFailover":true}],"isRecovering":false,""" +
        """ "keyError":null}""";

    [Theory]
    [InlineData("", 32, 2)]
    [InlineData("customer-17", 32, 11)]
    [InlineData("Customer-17", 32, 19)]
    [InlineData("é🙂", 1000, 295)]
    [InlineData("abc", 2147483647, 980948672)]
    public void The_hash_matches_an_independent_implementation(string key, int count, int expected) =>
        Assert.Equal(expected, PartitionHash.IndexOf(key, count));

    [Fact]
    public void Election_names_are_readable_and_stable()
    {
        var prefix = PartitionElections.PrefixOf("shop", "Relay");

        Assert.Equal("shop..Relay..plan", PartitionElections.Plan(prefix));
        Assert.Equal("shop..Relay..7", PartitionElections.Partition(prefix, "7", isIndex: true));
        Assert.Equal(
            "shop..Relay..k822b33ad87c148a0a20a5ba7cd5ebcaa",
            PartitionElections.Partition(prefix, "acme", isIndex: false));
    }

    [Fact]
    public void Long_names_and_names_with_dots_give_valid_and_distinct_elections()
    {
        string[] names = ["a", "a.", ".a", "a..b", "b", "a_", new('a', 45), new('a', 127), new('a', 128)];

        var elections = names.SelectMany(_ => names, PartitionElections.PrefixOf)
            .Select(prefix => (Prefix: prefix, Name: PartitionElections.Partition(prefix, "key", isIndex: false)))
            .ToList();

        Assert.Distinct(elections);
        Assert.All(elections, election => Assert.True(ElectionOptionsValidator.IsName(election.Name), election.Name));
        Assert.All(elections, e => Assert.Equal(e.Prefix, PartitionElections.WithoutPartition(e.Name)));
    }

    [Fact]
    public void A_stored_plan_is_read_and_written_unchanged()
    {
        var plan = PlanFormat.Read(Plan)!;

        Assert.Equal(new Assignment(new("x", "1"), new("y", "2"), IsMoving: true), plan.Assignments[0]);
        Assert.Equal(Plan.Replace(" ", "", StringComparison.Ordinal), PlanFormat.Write(plan));
    }

    [Theory]
    [InlineData("\"owners\":[0,-1,1]", "\"owners\":[0]")]
    [InlineData("\"owners\":[0,-1,1]", "\"owners\":null")]
    [InlineData("\"count\":0", "\"count\":2000000000")]
    [InlineData("null,\"b\"", "null,\"a\"")]
    [InlineData("\"nodes\":[", "\"nodes\":[null,")]
    [InlineData("\"format\":1", "\"format\":2")]
    [InlineData("{", "[")]
    public void A_damaged_or_newer_plan_is_not_read(string original, string replacement)
    {
        var json = Plan.Replace(original, replacement, StringComparison.Ordinal);

        Assert.Null(PlanFormat.Read(json));
        Assert.Equal(replacement == "\"format\":2", PlanFormat.IsNewer(json));
    }

    [Fact]
    public void The_longest_report_survives_as_the_address_of_a_member()
    {
        SlotState[] states =
            [.. Enumerable.Range(0, 4096).Select(i => i % 2 == 0 ? SlotState.Running : SlotState.Waiting)];
        var report = new NodeReport(long.MaxValue, 4096, int.MaxValue, TimeSpan.FromDays(2), states, new('x', 500));

        var member = new Member("shop..Relay..plan", new("a", "1"), Role.Follower, 0, report.ToText(), 0);

        var read = NodeReport.Parse(member.Address)!;
        Assert.Equal(states, read.States);
        Assert.Equal(report, read with { States = states });
    }

    [Fact]
    public void An_inherited_failure_is_written_with_the_characters_that_the_previous_release_knows()
    {
        SlotState[] states = [SlotState.FailedEarlier, SlotState.FailedEarlier, SlotState.Failed, SlotState.Running];
        var report = new NodeReport(7, 4, 4, TimeSpan.FromSeconds(4), states, null);
        SlotState[] scattered = [.. Enumerable.Range(0, 4096).Select(slot => states[1 + (slot % 2)])];

        Assert.Equal("1|7|4|4|4000|f02fr|", report.ToText());
        Assert.Equal(states, NodeReport.Parse(report.ToText())!.States);
        Assert.Matches("\\|(of){2048}\\|", (report with { States = scattered }).ToText());
    }

    [Theory]
    [InlineData("1|7|32|4096|4000|r16-15w|http://a|b", true)]
    [InlineData("1|0|0|0|4000||", true)]
    [InlineData("2|7|32|4096|4000|r|", false)]
    [InlineData("1|7|32|4096|4000|r4097|", false)]
    [InlineData("1|7|32|4096|4000|r99999999999|", false)]
    [InlineData("1|7|-1|4096|4000|r|", false)]
    [InlineData("http://a", false)]
    public void A_report_is_read_only_if_it_is_valid(string text, bool isValid) =>
        Assert.Equal(isValid ? text : null, NodeReport.Parse(text)?.ToText());
}
