namespace AspireElection;

/// <summary>
/// The application's code that runs under a candidate's lease. It spans terms, because code that ignores its
/// cancellation token can outlive the term that started it.
/// </summary>
/// <param name="context">The candidate's context.</param>
internal sealed class RunningCode(ElectionContext context)
{
    private static readonly AsyncLocal<Call?> Current = new();

    private readonly Lock _gate = new();
    private readonly List<Call> _calls = [];
    private long _lastEndedAt = long.MinValue;

    /// <summary>The running code that has called the current method, or null.</summary>
    public static Call? Caller => Current.Value is { Ended.IsCompleted: false } call ? call : null;

    public IReadOnlyList<Call> Calls
    {
        get
        {
            lock (_gate)
                return [.. _calls];
        }
    }

    /// <summary>The timestamp at which a call last ended.</summary>
    public long LastEndedAt => Volatile.Read(ref _lastEndedAt);

    public static string Describe(IEnumerable<Call> calls) =>
        string.Join(", ", calls.Select(call => call.Description).Distinct());

    /// <summary>Names what a handover is still waiting for.</summary>
    public string DescribeRemaining(Leadership leadership)
    {
        if (Calls is { Count: > 0 } calls)
            return Describe(calls);

        return leadership.IsHeld
            ? $"a {nameof(Leadership)} that was not disposed"
            : "a cancellation callback, or a write to the store";
    }

    /// <summary>Counts the rest of the calling asynchronous method as running, until the result is disposed.</summary>
    /// <param name="description">Names the code in a log message.</param>
    /// <param name="kind">Decides how long the code may take to stop.</param>
    /// <param name="onStoppingHost">Called if this code stops its host.</param>
    public IDisposable Enter(string description, CodeKind kind, Action? onStoppingHost = null)
    {
        var ended = new TaskCompletionSource();
        var call = new Call(context, description, kind, ended.Task, onStoppingHost);
        lock (_gate)
            _calls.Add(call);

        Current.Value = call;
        return new Undo(() =>
        {
            lock (_gate)
            {
                Volatile.Write(ref _lastEndedAt, context.Clock.GetTimestamp());
                _calls.Remove(call);
            }

            ended.SetResult();
        });
    }

    /// <summary>Wraps a <see cref="ElectionOptions.WhileLeading"/> function.</summary>
    public Func<Leadership, Task> Track(Func<Leadership, Task> work) => async leadership =>
    {
        using var call = Enter($"a {nameof(ElectionOptions.WhileLeading)} function", CodeKind.Loop);
        await work(leadership);
    };

    /// <summary>One run of a job, one instance of a service, or one call of a function.</summary>
    internal sealed record Call(
        ElectionContext Context, string Description, CodeKind Kind, Task Ended, Action? OnStoppingHost)
    {
        /// <summary>Whether this code has resigned or stopped its candidate, and so caused its cancellation.</summary>
        public bool HasEndedTerm { get; set; }
    }
}

internal enum CodeKind
{
    /// <summary>A service or a function, which works for as long as it is not stopped.</summary>
    Loop,

    /// <summary>A job or a migration step, which ends by itself.</summary>
    Run,

    /// <summary>A run whose token a handover cancels only near the drain limit.</summary>
    FinishingRun,
}
