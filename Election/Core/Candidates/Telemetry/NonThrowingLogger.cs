using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Telemetry;

/// <summary>
/// Wraps the application's logger and suppresses its exceptions. Otherwise a logging failure, such as a full disk,
/// would permanently stop a node's heartbeat or observer loop, or abort its shutdown.
/// </summary>
internal sealed class NonThrowingLogger : ILogger
{
    private readonly ILogger _logger;

    private NonThrowingLogger(ILogger logger) => _logger = logger;

    public static ILogger Wrap(ILogger? logger) => logger switch
    {
        null or NullLogger => NullLogger.Instance,
        NonThrowingLogger => logger,
        _ => new NonThrowingLogger(logger),
    };

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull
    {
        try
        {
            return _logger.BeginScope(state);
        }
        catch (Exception)
        {
            // The work matters more than its scope.
            return null;
        }
    }

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return _logger.IsEnabled(logLevel);
        }
        catch (Exception)
        {
            // There is nowhere to report a failure of the logger itself.
            return false;
        }
    }

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        try
        {
            // A trace ID would link the line to a trace that is never exported.
            using var withoutTrace = Untraced.Suspend();
            _logger.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception)
        {
            // The logger threw. Drop the log message, so that the election keeps running.
        }
    }
}
