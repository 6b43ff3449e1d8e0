namespace AspireElection.Dashboard;

internal static partial class PageLog
{
    [LoggerMessage(
        1, LogLevel.Warning, "Election '{Election}': the election page cannot read the {Store} store: {Trouble}",
        EventName = "StoreIsAway")]
    public static partial void StoreUnavailable(ILogger logger, string store, string election, string trouble);

    [LoggerMessage(
        2, LogLevel.Information,
        "Election '{Election}': the election page can read the {Store} store again after {Seconds:0.0} s",
        EventName = "StoreIsBack")]
    public static partial void StoreRecovered(ILogger logger, string store, string election, double seconds);

    [LoggerMessage(3, LogLevel.Error, "Failed to render a live update of the election page")]
    public static partial void RenderingFailed(ILogger logger, Exception exception);
}
