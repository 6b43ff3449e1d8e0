using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>
/// Suppresses the informational messages of an election that the library runs for a node, because a second "became
/// leader" in the log would look like a change of leader.
/// </summary>
internal sealed class WarningsOnlyLogger(ILogger logger) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning && logger.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            logger.Log(logLevel, eventId, state, exception, formatter);
    }
}
