using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>Reports that a store uses the application's client instead of its named connection string.</summary>
internal static partial class HostClientLog
{
    /// <summary>Returns the action that logs the event, for a store that has no logger.</summary>
    public static Action Create(IServiceProvider services, string store, string client) =>
        () => UsesHostClient(CandidateFactory.CreateLogger(services), store, client);

    [LoggerMessage(110, LogLevel.Information,
        "The connection string of the {Store} store has no credentials, so the store uses the application's {Client}")]
    private static partial void UsesHostClient(ILogger logger, string store, string client);
}
