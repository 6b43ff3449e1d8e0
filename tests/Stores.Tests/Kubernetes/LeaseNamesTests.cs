using System.Text.RegularExpressions;
using AspireElection.Conformance;
using AspireElection.Stores.Kubernetes;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Every election name maps to a valid Lease name, and can be decoded from it.</summary>
public sealed partial class LeaseNamesTests
{
    [Theory]
    [InlineData("night-run", "night-run")]
    [InlineData("shop.night-run", "shop.night-run")]
    [InlineData("Night_Run", "x--night-run-40140")]
    public void A_valid_lease_name_is_kept_and_an_invalid_one_is_encoded(string election, string lease) =>
        Assert.Equal(lease, LeaseNames.Leader(election));

    [Theory]
    [MemberData(nameof(EdgeCaseNames.All), MemberType = typeof(EdgeCaseNames))]
    [InlineData("Night_Run")]
    [InlineData("x--night-run-40140")]
    [InlineData("run.members")]
    [InlineData("run.ledger")]
    [InlineData("a--b")]
    public void Every_election_name_maps_to_valid_lease_names_and_round_trips(string election)
    {
        foreach (var name in (string[])
        [
            LeaseNames.Leader(election),
            LeaseNames.Members(election),
            LeaseNames.Ledger(election),
        ])
        {
            Assert.Matches(ValidName(), name);
            Assert.InRange(name.Length, 1, 253);
        }

        Assert.Equal(election, Decode(LeaseNames.Leader(election)));
    }

    /// <summary>Decodes a Lease name according to the remarks of <see cref="LeaseNames"/>.</summary>
    private static string Decode(string lease)
    {
        if (!lease.StartsWith("x--", StringComparison.Ordinal))
            return lease;
        var end = lease.LastIndexOf('-');
        var characterClasses = lease[(end + 1)..]
            .SelectMany(c => (int[])[Convert.ToInt32($"{c}", 16) / 4, Convert.ToInt32($"{c}", 16) % 4])
            .ToList();
        return string.Concat(
            lease[3..end].Select((c, i) =>
                c == '-' ? "-_."[characterClasses[i]] : characterClasses[i] == 1 ? char.ToUpperInvariant(c) : c));
    }

    [GeneratedRegex(@"\A[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z")]
    private static partial Regex ValidName();
}
