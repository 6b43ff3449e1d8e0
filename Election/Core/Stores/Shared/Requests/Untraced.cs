using System.Diagnostics;

namespace AspireElection;

/// <summary>A scope in which the spans of drivers and HTTP clients are not exported.</summary>
/// <remarks>
/// A parent that is not sampled is enough for the default sampler. The one that Aspire's AppHost configures samples
/// every span, so a span of such a scope is also marked as not recorded. It is recognized by its trace ID, because the
/// Redis instrumentation creates its spans later, on another thread.
/// </remarks>
internal static class Untraced
{
    private static readonly ActivityTraceId TraceId = ActivityTraceId.CreateRandom();
    private static readonly ActivitySpanId RootId = ActivitySpanId.CreateRandom();

    static Untraced() => Activity.CurrentChanged += static (_, change) =>
    {
        if (change.Current is { } span && span.TraceId == TraceId)
            (span.IsAllDataRequested, span.ActivityTraceFlags) = (false, ActivityTraceFlags.None);
    };

    /// <summary>Leaves the current trace. Disposing the result does not restore it.</summary>
    public static Activity Start(string name)
    {
        Activity.Current = null;
        return new Activity(name).SetIdFormat(ActivityIdFormat.W3C).SetParentId(TraceId, RootId).Start();
    }

    /// <summary>Keeps a request to the store from starting a trace. One that is part of a trace stays in it.</summary>
    /// <remarks>Each request has a separate scope, because instrumentation may buffer until the scope ends.</remarks>
    public static Activity? StartRequest() => Activity.Current is { Recorded: true } ? null : Start("request");

    /// <summary>Leaves the scope until the result is disposed. Returns null outside such a scope.</summary>
    public static IDisposable? Suspend()
    {
        if (Activity.Current is not { } span || span.TraceId != TraceId)
            return null;

        // A task can outlive its span, and Activity.Current refuses one that has stopped.
        var context = ExecutionContext.Capture();
        Activity.Current = null;
        return new Undo(context is null ? () => Activity.Current = span : () => ExecutionContext.Restore(context));
    }
}
