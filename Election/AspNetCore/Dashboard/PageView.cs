using System.ComponentModel;
using System.Globalization;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard;

/// <summary>
/// The view of the election page that the query string selects. The URL holds the whole selection, so a view can be
/// shared as a link.
/// </summary>
/// <param name="Range">The time span that the timelines show.</param>
/// <param name="At">The past time to show, or null for the live view.</param>
/// <param name="Election">The only election to show, or null for all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PageView(TimelineRange Range, DateTimeOffset? At = null, string? Election = null)
{
    private const int MaxEchoLength = 60;

    /// <summary>A one-line error if the query string is invalid; otherwise null.</summary>
    public string? Error { get; private init; }

    public static PageView Read(IQueryCollection query, IReadOnlyList<string> elections, DateTimeOffset now)
    {
        var view = new PageView(TimelineRange.Default);
        if (TimelineRange.Find(query["range"]) is not { } range)
            return view.WithError(
                $"range is '{Truncate(query["range"])}'; allowed: " +
                $"{string.Join(", ", TimelineRange.All.Select(r => r.Name))}");
        view = view with { Range = range };
        var election = (string?)query["election"];
        if (!string.IsNullOrEmpty(election) && !elections.Contains(election))
            return view.WithError(
                $"election is '{Truncate(election)}'; this page shows: {string.Join(", ", elections)}");
        var atText = (string?)query["at"];
        if (string.IsNullOrEmpty(atText))
            return view;
        if (TimeInput.Parse(atText, now) is not { } at || at.Year < 2000)
            return view.WithError(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"at is '{Truncate(atText)}'; allowed: " +
                    $"a time such as {now.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'} (UTC unless it has an offset), " +
                    $"or one that the page shows, such as {now.UtcDateTime:d MMM HH:mm:ss} UTC"));
        if (at > now)
            return view.WithError(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"at is '{Truncate(atText)}', which is in the future; " +
                    $"the current time is {now.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}"));
        return view with { At = at, Election = string.IsNullOrEmpty(election) ? null : election };
    }

    private PageView WithError(string error) =>
        this with { Error = $"Invalid query parameter: {error}. Showing the live view instead." };

    private static string Truncate(string? text) =>
        text is { Length: > MaxEchoLength } ? text[..MaxEchoLength] + "…" : text ?? "";
}
