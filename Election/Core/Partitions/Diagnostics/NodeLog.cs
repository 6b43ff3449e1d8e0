using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>Logs the state of a <see cref="PartitionNode"/> when it changes, instead of on every tick.</summary>
internal sealed class NodeLog(PartitionService service)
{
    /// <summary>By this many failures in a row, the main election has noticed an outage of the whole store.</summary>
    private const int FailuresBeforeWarning = 5;

    private (int Owned, int Count) _logged;
    private (int Owned, int Count) _previous;
    private int _failures;
    private bool _hasWarned;
    private string? _refusal;
    private string? _shortage;

    /// <summary>Why this node's requests keep failing, or null.</summary>
    public string? Error { get; private set; }

    private ElectionContext Context => service.Context;

    /// <summary>Logs the count once it has stopped changing.</summary>
    public void OnOwned(int owned, int count)
    {
        if ((owned, count) == _previous && _previous != _logged)
        {
            _logged = _previous;
            PartitionLog.Owns(Context.Logger, Context.Election, service.Name, owned, count);
        }

        _previous = (owned, count);
    }

    /// <param name="exception">Why the tick or a campaign failed, or null if neither did.</param>
    public void OnTick(Exception? exception)
    {
        _failures = exception is null ? 0 : Math.Min(_failures + 1, FailuresBeforeWarning);
        Error = _failures < FailuresBeforeWarning ? null : Context.Health.Describe(exception!);
        _hasWarned &= Error is not null;
        if (Error is not { } error || _hasWarned || Context.Health.Error is not null)
            return;
        _hasWarned = true;
        PartitionLog.Unavailable(Context.Logger, Context.Election, service.Name, error);
    }

    public void OnRefusal(string? reason)
    {
        var previous = _refusal;
        if ((_refusal = reason) is not null && reason != previous)
            PartitionLog.Refused(Context.Logger, Context.Election, service.Name, reason!);
    }

    public void OnShortage(string? problem)
    {
        var previous = _shortage;
        if ((_shortage = problem) is not null && problem != previous)
            PartitionLog.Shortage(Context.Logger, Context.Election, service.Name, problem!);
    }
}
