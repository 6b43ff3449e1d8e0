using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>Logs the state of a <see cref="PartitionNode"/> when it changes, instead of on every tick.</summary>
internal sealed class NodeLog(PartitionService service)
{
    /// <summary>With the default options, this many ticks outlast the backoff of a campaign after an outage.</summary>
    private const int FailuresToReport = 15;

    private (int Owned, int Count) _logged;
    private (int Owned, int Count) _previous;
    private int _failures;
    private Type? _unexpected;
    private string? _refusal;
    private string? _shortage;
    private string? _wait;
    private bool _wasFencedOut;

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

    public void OnLost(int count)
    {
        if (count == 0)
            return;
        PartitionLog.Lost(Context.Logger, Context.Election, service.Name, count);
        Context.Health.ReportStarvedTerm();
    }

    /// <param name="error">Why the tick failed or a partition cannot be taken, or null.</param>
    public void OnTick(string? error)
    {
        // The main election reports an outage of the whole store.
        _failures = error is null || Context.Health.Error is not null ? 0 : Math.Min(_failures + 1, FailuresToReport);
        var previous = Error;
        if ((Error = _failures < FailuresToReport ? null : error) is not null && previous is null)
            PartitionLog.Unavailable(Context.Logger, Context.Election, service.Name, error!);
    }

    public void OnRefusal(string? reason)
    {
        if (Interlocked.Exchange(ref _refusal, reason) != reason && reason is not null)
            PartitionLog.Refused(Context.Logger, Context.Election, service.Name, reason);
    }

    public void OnWait(string? reason)
    {
        if (Interlocked.Exchange(ref _wait, reason) != reason && reason is not null)
            PartitionLog.Waits(Context.Logger, Context.Election, service.Name, reason);
    }

    public void OnFencedOut(bool isFencedOut)
    {
        var isNew = isFencedOut && !_wasFencedOut;
        _wasFencedOut = isFencedOut;
        if (isNew)
            PartitionLog.FencedOut(Context.Logger, Context.Election, service.Name);
    }

    public void OnShortage(string? problem)
    {
        if (Interlocked.Exchange(ref _shortage, problem) != problem && problem is not null)
            PartitionLog.Shortage(Context.Logger, Context.Election, service.Name, problem);
    }

    public void OnUnexpected(Exception exception)
    {
        if (Interlocked.Exchange(ref _unexpected, exception.GetType()) != exception.GetType())
            PartitionLog.TickFailed(Context.Logger, Context.Election, service.Name, exception);
    }
}
