using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using Microsoft.Extensions.Logging;

namespace AspireElection.Partitions;

/// <summary>
/// Passes on only what is specific to one partition, and adds its key. The main election reports the rest once, such as
/// an outage of the store.
/// </summary>
/// <param name="logger">The election's logger.</param>
/// <param name="service">The name of the partitioned service.</param>
/// <param name="key">The partition's key, or null for the planning election.</param>
internal sealed class PartitionLogger(ILogger logger, string service, string? key) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        // The other errors without an exception are those of the store, which affect all partitions alike.
        var isSpecific =
            eventId.Id is ElectionLog.WorkOutlivesTermId or ElectionLog.LedgerUnreadableId or JobLog.HeldId
                or JobLog.RetriesExhaustedId or JobLog.RecordUnreadableId or JobLog.MissedId
                or JobLog.MissedRunsId or JobLog.CanceledId or JobLog.ServiceLoopEndedId
                or JobLog.OccurrencesListedId or JobLog.KeyZoneUnknownId
                or ServiceLog.StoppedApplicationId or FenceLog.EndedId or FenceLog.RefusedId ||
            (logLevel >= LogLevel.Error && exception is not null);
        if (!isSpecific)
            return;
        var subject =
            key is null ? $"The plan of '{service}'" : $"Partition '{UntrustedText.Line(key)}' of '{service}'";
        logger.Log(logLevel, eventId, state, exception, (inner, error) => $"{subject}: {formatter(inner, error)}");
    }
}
