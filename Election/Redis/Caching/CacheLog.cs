using Microsoft.Extensions.Logging;

namespace AspireElection.Caching;

internal static partial class CacheLog
{
    [LoggerMessage(120, LogLevel.Warning,
        "Election '{Election}': this replica loads the cache '{Cache}' for itself, because {Reason}")]
    public static partial void LoadsLocally(ILogger logger, string election, string cache, string reason);

    [LoggerMessage(121, LogLevel.Warning, "Election '{Election}': this replica could not load the cache '{Cache}'")]
    public static partial void LocalLoadFailed(ILogger logger, string election, string cache, Exception error);

    [LoggerMessage(122, LogLevel.Warning,
        "Election '{Election}': the cache '{Cache}' cannot be refreshed from Redis: {Reason}")]
    public static partial void Unavailable(ILogger logger, string election, string cache, string reason);

    [LoggerMessage(123, LogLevel.Warning,
        "Election '{Election}': the shared value of the cache '{Cache}' cannot be parsed. If its format has changed, " +
        "give the cache a new name")]
    public static partial void Unreadable(ILogger logger, string election, string cache, Exception error);

    [LoggerMessage(124, LogLevel.Information,
        "Election '{Election}': this replica uses the shared value of the cache '{Cache}' again")]
    public static partial void Recovered(ILogger logger, string election, string cache);

    [LoggerMessage(125, LogLevel.Warning,
        "Election '{Election}': the value of the cache '{Cache}' loses data when its JSON is parsed. Give its " +
        "properties public setters, or use a record")]
    public static partial void LosesData(ILogger logger, string election, string cache);

    [LoggerMessage(126, LogLevel.Warning,
        "Election '{Election}': the cache '{Cache}' can return to an older value after a failover, because its " +
        "client's connection to the Sentinels is inaccessible. Give it an unwrapped client, and if it has one, " +
        "update AspireElection.Redis")]
    public static partial void SentinelsInaccessible(ILogger logger, string election, string cache);
}
