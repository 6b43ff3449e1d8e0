using System.Text.RegularExpressions;

namespace AspireElection.Tests.Conventions;

/// <summary>Checks that <c>eng/shards.txt</c> leaves no test out of <c>./test all</c>.</summary>
public sealed partial class ShardTableTests
{
    private static readonly string[][] s_rows =
    [
        .. File.ReadLines(Path.Combine(SourceFolder.Root, "eng", "shards.txt"))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
    ];

    [Fact]
    public void Every_trait_that_a_project_uses_has_a_shard_for_the_rest_of_its_tests()
    {
        var used =
            from folder in Directory.GetDirectories(Path.Combine(SourceFolder.Root, "tests"), "*.Tests")
            from file in Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
            from match in Marker().Matches(File.ReadAllText(file))
            let trait = match.Groups[1].Success ? match.Groups[1].Value.ToLowerInvariant() : "also-timed"
            select $"{Path.GetFileNameWithoutExtension(folder)} {trait}";
        var covered =
            from row in s_rows
            where !row[3].Contains(':')
            from project in row[2].Split(',')
            select $"{project} {row[3]}";

        Assert.Equal(used.Concat(["Election logic", "Demo logic"]).Distinct().Order(), covered.Order());
    }

    [Fact]
    public void Every_shard_has_a_unique_name()
    {
        // A name also selects the shards that it is a prefix of.
        Assert.All(s_rows, row => Assert.Single(
            s_rows, other => $"{other[0]}-".StartsWith($"{row[0]}-", StringComparison.Ordinal)));
    }

    [Fact]
    public void Every_kind_of_history_has_a_slice_in_the_CI_script()
    {
        string[] coveredElsewhere =
        [
            // These run further seeds of histories-1 and histories-records-1.
            .. Enumerable.Range(2, 7).Select(part => $"histories-{part}"), "histories-records-2",
            // These repeat tests of the suites logic and slow with more seeds.
            "histories-scenarios", "histories-calm-raft",
            // The script runs all of it.
            "histories-regressions",
        ];
        var script = File.ReadAllText(Path.Combine(SourceFolder.Root, ".ci", "run"));
        var shards = s_rows.Select(row => row[0])
            .Where(name => name.StartsWith("histories-", StringComparison.Ordinal));

        Assert.All(shards.Except(coveredElsewhere), shard => Assert.Matches($@" slice {shard}\s", script));
    }

    [Fact]
    public void The_script_knows_the_suites_in_their_order_of_precedence() => Assert.Contains(
        $"suite_traits='{string.Join(' ', Enum.GetNames<TestSuite>()).ToLowerInvariant()}'",
        File.ReadLines(Path.Combine(SourceFolder.Root, "eng", "shards.sh")));

    [GeneratedRegex(@"TestSuite\.(\w+)\)|[\[ ]AlsoTimed[\],]")]
    private static partial Regex Marker();
}
