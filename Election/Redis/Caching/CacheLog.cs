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

    [LoggerMessage(123, LogLevel.Information,
        "Election '{Election}': this replica does not use the shared value of the cache '{Cache}', because {Reason}")]
    public static partial void Unreadable(ILogger logger, string election, string cache, string reason);

    [LoggerMessage(124, LogLevel.Information,
        "Election '{Election}': this replica uses the shared value of the cache '{Cache}' again")]
    public static partial void Recovered(ILogger logger, string election, string cache);

    [LoggerMessage(125, LogLevel.Warning,
        "Election '{Election}': the value of the cache '{Cache}' {Problem}, so each replica loads it for itself, and " +
        "AddWarmCache readers get {Result}. {Difference}")]
    public static partial void ChangesInJson(
        ILogger logger, string election, string cache, string problem, string result, string difference);

    [LoggerMessage(126, LogLevel.Warning,
        "Election '{Election}': the cache '{Cache}' can return to an older value after a failover, because its " +
        "client's connection to the Sentinels is inaccessible. Give it the unwrapped result of " +
        "ConnectionMultiplexer.Connect")]
    public static partial void SentinelsInaccessible(ILogger logger, string election, string cache);

    [LoggerMessage(127, LogLevel.Warning,
        "Election '{Election}': the schedule '{Schedule}' of the cache '{Cache}' leaves a gap above its MaxAge of " +
        "{MaxAge}, so the value expires and reads wait for a load. Raise MaxAge, or change the schedule")]
    public static partial void ScheduleHasGap(
        ILogger logger, string election, string cache, string schedule, TimeSpan maxAge);

    [LoggerMessage(128, LogLevel.Information,
        "Election '{Election}': loaded the cache '{Cache}' for the first time in term {Term}: {Bytes} bytes in " +
        "{Milliseconds:0} ms")]
    public static partial void FirstLoad(
        ILogger logger, string election, string cache, long term, int bytes, double milliseconds);
}
