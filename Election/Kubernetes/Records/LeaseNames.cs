using System.Text;
using System.Text.RegularExpressions;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// Derives the Lease names of an election. The leader Lease has the election's name, so that other leader election
/// implementations find it. The Leases for the members and the ledger add a suffix.
/// </summary>
/// <remarks>
/// Kubernetes allows only lowercase letters, digits, dots and hyphens. Any other name is encoded as <c>x--</c>, then
/// the name in lowercase with a hyphen for each punctuation character, then a suffix with the lost information. Each
/// hexadecimal digit of the suffix describes two characters with two bits each: 0 for unchanged, 1 for an uppercase
/// letter or an underscore, and 2 for a dot. For example, <c>Night_Run</c> becomes <c>x--night-run-40140</c>. The
/// encoding is reversible, so two elections never share a Lease.
/// </remarks>
internal static partial class LeaseNames
{
    private const string Encoded = "x--";
    private const string MembersEnd = ".members";
    private const string LedgerEnd = ".ledger";

    public static string Seat(string election) => IsPlain(election) ? election : Encode(election);

    public static string Members(string election) => Seat(election) + MembersEnd;

    public static string Ledger(string election) => Seat(election) + LedgerEnd;

    private static bool IsPlain(string name) =>
        Allowed().IsMatch(name) && !name.StartsWith(Encoded, StringComparison.Ordinal) &&
        !name.EndsWith(MembersEnd, StringComparison.Ordinal) && !name.EndsWith(LedgerEnd, StringComparison.Ordinal);

    private static string Encode(string name)
    {
        var lost = new StringBuilder();
        for (var i = 0; i < name.Length; i += 2)
            lost.Append("0123456789a"[(Lost(name[i]) * 4) + (i + 1 < name.Length ? Lost(name[i + 1]) : 0)]);
        var small = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-'));
        return $"{Encoded}{small}-{lost}";
    }

    private static int Lost(char c) => c == '.' ? 2 : c == '_' || char.IsAsciiLetterUpper(c) ? 1 : 0;

    [GeneratedRegex(@"\A[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*\z")]
    private static partial Regex Allowed();
}
