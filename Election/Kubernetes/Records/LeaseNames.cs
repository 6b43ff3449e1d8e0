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
    private const string EncodedPrefix = "x--";
    private const string MembersSuffix = ".members";
    private const string LedgerSuffix = ".ledger";

    public static string Leader(string election) => IsPlain(election) ? election : Encode(election);

    public static string Members(string election) => Leader(election) + MembersSuffix;

    public static string Ledger(string election) => Leader(election) + LedgerSuffix;

    private static bool IsPlain(string name) =>
        ValidName().IsMatch(name) && !name.StartsWith(EncodedPrefix, StringComparison.Ordinal) &&
        !name.EndsWith(MembersSuffix, StringComparison.Ordinal) &&
        !name.EndsWith(LedgerSuffix, StringComparison.Ordinal);

    private static string Encode(string name)
    {
        var suffix = new StringBuilder();
        for (var i = 0; i < name.Length; i += 2)
            suffix.Append(
                "0123456789a"[(CharacterClass(name[i]) * 4) + (i + 1 < name.Length ? CharacterClass(name[i + 1]) : 0)]);
        var lowercase = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-'));
        return $"{EncodedPrefix}{lowercase}-{suffix}";
    }

    private static int CharacterClass(char c) => c switch
    {
        '.' => 2,
        '_' or (>= 'A' and <= 'Z') => 1,
        _ => 0,
    };

    [GeneratedRegex(@"\A[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*\z")]
    private static partial Regex ValidName();
}
