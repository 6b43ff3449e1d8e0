using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>The log events of services whose work may outlive their stop.</summary>
internal static partial class ServiceLog
{
    public const int StoppedApplicationId = 260;

    [LoggerMessage(54, LogLevel.Error,
        "Election '{Election}': service '{Job}' has ended and {Cause}, so the host stops with exit code 1")]
    public static partial void ServiceSpent(ILogger logger, string election, string job, string cause);

    [LoggerMessage(165, LogLevel.Warning,
        "Election '{Election}': service '{Job}' has no running ExecuteAsync, so the end of its work cannot be seen. " +
        "Until you declare that, a deployed process exits whenever the service is stopped. {Advice}")]
    public static partial void ReturnedUndeclared(ILogger logger, string election, string job, string advice);

    [LoggerMessage(StoppedApplicationId, LogLevel.Warning,
        "Election '{Election}': service '{Job}' called StopApplication after it was stopped by a pause, a handover " +
        "or a lost lease, so the process exits as failed. To keep it running, make that call only " +
        "'if (!stoppingToken.IsCancellationRequested)'")]
    public static partial void StoppedApplication(ILogger logger, string election, string job);
}
