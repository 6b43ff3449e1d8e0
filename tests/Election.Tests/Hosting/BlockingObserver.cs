using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Telemetry;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Hosting;

public enum ObserverKind
{
    Logger,
    Metrics,
    Traces,
    Callbacks,
}

/// <summary>Observes elections in every way that an application can, and blocks in one of them on request.</summary>
internal sealed class BlockingObserver : ILoggerProvider, ILogger
{
    private readonly TaskCompletionSource _unblocked = new();
    private readonly MeterListener _meters = new();
    private readonly ActivityListener _traces;
    private readonly ObserverKind _kind;
    private volatile bool _isBlocking;

    public BlockingObserver(ObserverKind kind)
    {
        _kind = kind;
        _meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == ElectionTelemetry.Name)
                listener.EnableMeasurementEvents(instrument);
        };
        _meters.SetMeasurementEventCallback<long>((_, _, _, _) => Call(ObserverKind.Metrics));
        _meters.SetMeasurementEventCallback<double>((_, _, _, _) => Call(ObserverKind.Metrics));
        _meters.Start();
        _traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ElectionTelemetry.Name,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = _ => Call(ObserverKind.Traces),
            ActivityStopped = _ => Call(ObserverKind.Traces),
        };
        ActivitySource.AddActivityListener(_traces);
    }

    public void Block() => _isBlocking = true;

    public void Unblock() => _unblocked.TrySetResult();

    public void Call(ObserverKind kind)
    {
        if (_isBlocking && kind == _kind)
            _unblocked.Task.Wait(TimeSpan.FromMinutes(2));
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) => Call(ObserverKind.Logger);

    public void Dispose()
    {
        _meters.Dispose();
        _traces.Dispose();
    }
}
