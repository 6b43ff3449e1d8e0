using AspireElection.Tests.Jobs.Audit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

/// <summary>Adds the library's log messages to the events that a failed audit shows.</summary>
internal sealed class TrailLogger(AuditTrail trail, string node) : ILogger, ILoggerProvider
{
    public static void Add(IServiceCollection services, AuditTrail trail, string node) =>
        services.AddSingleton<ILoggerProvider>(_ => new TrailLogger(trail, node));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        trail.Note($"    {node} logs {eventId.Id}: {formatter(state, exception)}");

    public void Dispose()
    {
        // The trail outlives the host.
    }
}
