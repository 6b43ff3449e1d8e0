using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

/// <summary>A logger that captures formatted messages for a test to read.</summary>
/// <param name="minLevel">The lowest level that is captured.</param>
/// <param name="onLog">Called on the logging thread before a log message is captured.</param>
internal sealed class CapturingLogger(LogLevel minLevel = LogLevel.Trace, Action<EventId>? onLog = null)
    : ILogger, ILoggerProvider
{
    public ConcurrentQueue<string> Lines { get; } = new();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= minLevel;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        onLog?.Invoke(eventId);
        Lines.Enqueue(formatter(state, exception));
    }

    public void Dispose()
    {
        // The test may still read the captured log lines after the logger is disposed.
    }
}
