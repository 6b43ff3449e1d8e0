using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>The log events of services whose work may outlive their stop.</summary>
internal static partial class ServiceLog
{
    public const int StoppedApplicationId = 260;

    [LoggerMessage(54, LogLevel.Error,
        "Election '{Election}': service '{Job}' has ended and {Cause}, so the host stops with exit code 1")]
    public static partial void ServiceSpent(ILogger logger, string election, string job, string cause);

    [LoggerMessage(165, LogLevel.Information,
        "Election '{Election}': service '{Job}' has no running ExecuteAsync. When it is stopped, a deployed process " +
        "exits if the service has left a timer, subscription or task behind. To decide that yourself, set " +
        "StartsOncePerProcess")]
    public static partial void ReturnedUndeclared(ILogger logger, string election, string job);

    [LoggerMessage(261, LogLevel.Warning,
        "Election '{Election}': service '{Job}' may have left work behind ({Leftover} still exists), so the lease is " +
        "kept until the process exits, which delays the next leader")]
    public static partial void LeftoverDelaysHandover(ILogger logger, string election, string job, string leftover);

    [LoggerMessage(StoppedApplicationId, LogLevel.Warning,
        "Election '{Election}': service '{Job}' called StopApplication after it was stopped by a pause, a handover " +
        "or a lost lease, so the process exits as failed. To keep it running, make that call only " +
        "'if (!stoppingToken.IsCancellationRequested)'")]
    public static partial void StoppedApplication(ILogger logger, string election, string job);
}
