using System.ComponentModel;

namespace AspireElection.Dashboard.Watching;

/// <summary>A period in which the store is unavailable.</summary>
/// <param name="Since">When the store last responded, or when the page started if it never has.</param>
/// <param name="Text">A one-line description of the error, for display.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreTrouble(DateTimeOffset Since, string Text)
{
    private const int LongestText = 300;

    /// <summary>
    /// Describes an error for display. Only the messages of <see cref="StoreUnavailableException"/> are shown, because
    /// a client library's message may contain the connection string.
    /// </summary>
    public static string Describe(string store, Exception exception) => exception switch
    {
        StoreUnavailableException => Shorten(exception.Message.ReplaceLineEndings(" ")),
        TimeoutException or OperationCanceledException => $"The {store} store timed out.",
        _ => $"The {store} store failed with {exception.GetType().Name}.",
    };

    private static string Shorten(string text) => text.Length <= LongestText ? text : text[..LongestText] + "…";
}
