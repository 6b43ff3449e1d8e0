using System.Text.RegularExpressions;

namespace AspireElection.Stores;

/// <summary>Validates the key prefix of an application that shares a server with others.</summary>
internal static partial class KeyPrefixes
{
    /// <summary>
    /// Returns the prefix if it is valid. It must end with a colon, which no election name contains, so that the keys
    /// of different applications cannot collide.
    /// </summary>
    /// <exception cref="ArgumentException">The prefix is invalid.</exception>
    public static string Validate(string prefix) =>
        FindProblem(prefix) is { } problem ? throw new ArgumentException($"The key prefix {problem}") : prefix;

    /// <summary>Describes what is wrong with a prefix, to follow its name. Returns null if it is valid.</summary>
    public static string? FindProblem(string prefix)
    {
        if (prefix.Length == 0)
            return null;
        if (!Pattern().IsMatch(prefix))
            return $"is '{prefix}'; allowed: letters, digits and . _ - with a colon at the end, such as shop:";
        if (prefix.StartsWith("election:", StringComparison.Ordinal))
            return $"is '{prefix}', but the store's keys already start with election:; choose another, such as shop:";
        return null;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9._:-]{1,100}:\z")]
    private static partial Regex Pattern();
}
