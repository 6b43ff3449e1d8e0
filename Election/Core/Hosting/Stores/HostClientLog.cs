using AspireElection.Telemetry;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>Reports that a store uses the application's client instead of its named connection string.</summary>
internal static partial class HostClientLog
{
    /// <summary>Returns the action that logs the event, for a store that has no logger.</summary>
    public static Action Create(IServiceProvider services, string store, string client) =>
        () => UsesHostClient(NonThrowingLogger.Wrap(CandidateFactory.CreateLogger(services)), store, client);

    [LoggerMessage(110, LogLevel.Information,
        "The {Store} server refused the login of the named connection string, which has no password. The store uses " +
        "the application's {Client} instead")]
    private static partial void UsesHostClient(ILogger logger, string store, string client);
}
