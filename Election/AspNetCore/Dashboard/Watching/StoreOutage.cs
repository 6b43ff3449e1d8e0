using System.ComponentModel;

namespace AspireElection.Dashboard.Watching;

/// <summary>A period in which the store is unavailable.</summary>
/// <param name="Since">When the store last responded, or when the election page started if the store never has.</param>
/// <param name="Message">A one-line description of the error, for display.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreOutage(DateTimeOffset Since, string Message)
{
    private const int MaxMessageLength = 300;

    /// <summary>
    /// Describes an error for display. Only the messages of <see cref="StoreUnavailableException"/> are shown, because
    /// a client library's message may contain the connection string.
    /// </summary>
    public static string Describe(string store, Exception exception) => exception switch
    {
        StoreUnavailableException => Truncate(exception.Message.ReplaceLineEndings(" ")),
        TimeoutException or OperationCanceledException => $"The {store} store timed out.",
        _ => $"The {store} store failed with {exception.GetType().Name}.",
    };

    private static string Truncate(string text) =>
        text.Length <= MaxMessageLength ? text : text[..MaxMessageLength] + "…";
}
