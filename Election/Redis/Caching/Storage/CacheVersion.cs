using System.Globalization;

namespace AspireElection.Caching;

/// <summary>Identifies one write of a shared value: the fencing token, a colon, and a number within the term.</summary>
internal static class CacheVersion
{
    public static string Create(Term term, long number) => FormattableString.Invariant($"{term.Token}:{number}");

    public static long TermOf(string version) =>
        long.TryParse(version.Split(':')[0], CultureInfo.InvariantCulture, out var token) ? token : 0;
}
