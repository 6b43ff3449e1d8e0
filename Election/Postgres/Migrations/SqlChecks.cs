using System.Text.Json;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Connects each <see cref="SqlCheck"/> with the marker that overrides it.</summary>
internal static class SqlChecks
{
    private static string[] Names => field ??= [.. Enum.GetValues<SqlCheck>().Select(NameOf)];

    public static bool Allows(this SqlMigration file, SqlCheck check) =>
        file.Text.Digest.Markers is { } markers && markers.Allowed.Exists(allowed => allowed.Name == NameOf(check));

    /// <summary>Throws the <see cref="Refusal"/>, unless the file overrides the check.</summary>
    public static void Refuse(this SqlMigration file, SqlCheck check, int? line, string problem)
    {
        if (!file.Allows(check))
            throw file.Refusal(check, line, problem);
    }

    /// <summary>Creates the error of a failed check, which ends with the marker that overrides it.</summary>
    /// <param name="file">The refused file.</param>
    /// <param name="check">The check that the file has failed.</param>
    /// <param name="line">The line of the problem, or null if it concerns the whole file.</param>
    /// <param name="problem">What was found and what to do, in sentences, without the final period.</param>
    public static InvalidOperationException Refusal(this SqlMigration file, SqlCheck check, int? line, string problem)
    {
        var place = line is null ? file.File : $"{file.File}: line {line}";
        return new(
            $"{place}: {problem}. To apply the file as it is, make '{AllowMarker.For(NameOf(check))}' its first " +
            "line, which keeps the checksum. No file was applied.");
    }

    /// <exception cref="FormatException">A marker of the file names a check that does not exist.</exception>
    public static void ThrowIfUnknown(SqlMigration file)
    {
        if (file.Text.Digest.Markers is not { } markers)
            return;

        foreach (var (name, line) in markers.Allowed)
        {
            if (!Names.Contains(name))
            {
                throw new FormatException(
                    $"line {line}: the marker names the unknown check '{name}'. Use one or more of these, separated " +
                    $"by commas: {string.Join(", ", Names)}");
            }
        }
    }

    private static string NameOf(SqlCheck check) => JsonNamingPolicy.KebabCaseLower.ConvertName(check.ToString());
}
