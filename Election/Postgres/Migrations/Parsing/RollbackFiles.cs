using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>Recognizes the files with which other migration tools undo a migration.</summary>
/// <param name="names">The names of all files of the step, including those that were applied.</param>
internal sealed partial class RollbackFiles(IEnumerable<string> names)
{
    private HashSet<string?> Versions => field ??= [.. names.Select(name => FlywayVersion(name, 'V'))];

    public bool Contains(string file) =>
        file.EndsWith(".down.sql", StringComparison.OrdinalIgnoreCase) ||
        (FlywayVersion(file, 'U') is { } version && Versions.Contains(version));

    /// <summary>To Flyway, <c>1.1</c>, <c>01_1</c> and <c>1.1.0</c> are the same version.</summary>
    private static string? FlywayVersion(string file, char prefix)
    {
        var name = FlywayName().Match(file);
        if (!name.Success || char.ToUpperInvariant(name.Value[0]) != prefix)
            return null;

        var numbers = name.Groups["version"].Value.Split('.', '_').Select(number => number.TrimStart('0'));
        return string.Join('.', numbers).TrimEnd('.');
    }

    /// <summary>The name of an embedded resource may begin with its folder.</summary>
    [GeneratedRegex(@"(?<=\A|[./\\])[UuVv](?<version>[0-9]+([._][0-9]+)*)(__|\.(?i:sql)\z)")]
    private static partial Regex FlywayName();
}
