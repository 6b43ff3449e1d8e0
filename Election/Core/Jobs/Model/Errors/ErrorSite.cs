using System.Text.Json;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Where a job has thrown. Only a user who may give commands may see the frames.</summary>
/// <param name="Type">The full name of the exception's type.</param>
/// <param name="Frames">The first stack frames of the application's code, innermost first.</param>
internal sealed record ErrorSite(string Type, IReadOnlyList<string> Frames)
{
    public const string KeySuffix = "/frames";

    public const int MaxFrames = 5;
    public const int MaxFrameLength = 160;

    private const int Kept = 3;

    /// <summary>A short hash, by which a run refers to the site without revealing it.</summary>
    internal string Id => RunRequest.Hash($"{Type}\n{string.Join('\n', Frames)}");

    /// <summary>Returns null if no frame of the exception belongs to the application.</summary>
    public static ErrorSite? Of(Exception exception)
    {
        try
        {
            var frames = StackFrames.OfApplication(exception).Take(MaxFrames).ToList();
            return frames.Count == 0 ? null : new ErrorSite($"{exception.GetType().FullName}", frames).Sanitize();
        }
        catch (Exception)
        {
            // Resolving a frame can fail to load a type or its symbols. The run's failure must still be recorded.
            return null;
        }
    }

    /// <summary>Makes a site the latest of the few that are kept.</summary>
    public static IReadOnlyList<ErrorSite> Add(IReadOnlyList<ErrorSite> sites, ErrorSite added) =>
        [.. sites.Where(site => site.Id != added.Id).Append(added).TakeLast(Kept)];

    /// <summary>Returns null if the key is missing, and an empty list if its value is corrupt.</summary>
    public static IReadOnlyList<ErrorSite>? FromJson(string? json)
    {
        if (json is null)
            return null;

        var stored = UntrustedJson.Parse(json, RunRecordsJson.Default.IReadOnlyListErrorSite) ?? [];
        var complete = stored.Where(site => site is { Type: not null, Frames: [not null, ..] });
        return [.. complete.TakeLast(Kept).Select(site => site.Sanitize())];
    }

    public static string ToJson(IReadOnlyList<ErrorSite> sites) =>
        JsonSerializer.Serialize(sites, RunRecordsJson.Default.IReadOnlyListErrorSite);

    private ErrorSite Sanitize() => new(
        UntrustedText.Line(Type, MaxFrameLength),
        [.. Frames.OfType<string>().Take(MaxFrames).Select(frame => UntrustedText.Line(frame, MaxFrameLength))]);
}
