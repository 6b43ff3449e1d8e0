using System.Text.RegularExpressions;

namespace AspireElection.Jobs;

/// <summary>Follows the comments that begin the up and down sections of goose, dbmate and sql-migrate.</summary>
internal sealed partial class ScriptSections(string sql)
{
    private bool _hasSections;

    /// <summary>Whether the current section undoes the migration.</summary>
    public bool IsDown { get; private set; }

    /// <summary>Enters the section that the comment at a position begins, if it begins one.</summary>
    public void ReadComment(int position)
    {
        var marker = Marker().Match(sql, position);
        if (!marker.Success)
            return;

        var isDown = marker.Groups["down"].Success;
        // In a file without sections, a sentence that begins like a marker is an ordinary comment.
        if (isDown && !_hasSections && marker.Groups["prose"].Success)
            return;

        _hasSections = true;
        IsDown = isDown;
    }

    [GeneratedRegex(
        @"\G(?<=(\A|[\r\n])[ \t\uFEFF]*)--+[ \t]*(\+(goose|migrate)[ \t]+|migrate:)(up|(?<down>down))(?![\w-])" +
        @"([ \t]+(notransaction|transaction:\w+))*[ \t]*(?<prose>\S)?",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Marker();
}
