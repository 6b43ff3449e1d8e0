using System.Text;
using System.Text.RegularExpressions;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// The Leases of an election: its seat has the election's name, so that electors of another make find it; members and ledger have their own.
/// </summary>
/// <remarks>
/// Kubernetes takes small letters, digits, dots and hyphens. Any other name is written small, with a hyphen for each sign, between
/// <c>x--</c> and what was lost: a hexadecimal digit for two characters, each of them two bits (0 as it stands, 1 a capital letter or an
/// underscore, 2 a dot). <c>Night_Run</c> is <c>x--night-run-40140</c>. So no two elections ever share a Lease, and each can be read back.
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
