using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Tracks whether the store is available. It logs when an outage starts, once a minute during it, and when it ends.
/// </summary>
internal sealed class StoreHealth(ElectionContext with)
{
    private static readonly TimeSpan Reminder = TimeSpan.FromMinutes(1);

    private long _lastReached = with.Clock.GetTimestamp();
    private long _nextReminder;
    private long _failedAt = long.MinValue;
    private string? _trouble;
    private volatile bool _refusesHeartbeats;
    private volatile bool _isUnsuitable;

    /// <summary>Whether the last campaign was refused. Successful heartbeats do not end that outage.</summary>
    public bool IsUnsuitable { get => _isUnsuitable; set => _isUnsuitable = value; }

    /// <summary>A one-line description of the current error, or null while the store is available.</summary>
    public string? Trouble
    {
        get
        {
            lock (this)
                return _trouble ?? (IsSilent ? $"{Store} has not responded yet." : null);
        }
    }

    /// <summary>How long the store has been unavailable, or zero while it is available.</summary>
    public TimeSpan Outage
    {
        get
        {
            lock (this)
                return _trouble is null && !IsSilent ? TimeSpan.Zero : with.Clock.GetElapsedTime(_lastReached);
        }
    }

    /// <summary>The timestamp of the last failure, or <see cref="long.MinValue"/> if there was none.</summary>
    public long FailedAt => Interlocked.Read(ref _failedAt);

    /// <summary>
    /// Whether a response is overdue, given that a heartbeat is sent at least once per lease duration. Without this
    /// check, a frozen server would appear available until that heartbeat timed out.
    /// </summary>
    private bool IsSilent => with.Clock.GetElapsedTime(_lastReached) > with.Times.Lease + with.Times.RetryPeriod;

    public void Reached()
    {
        if (_isUnsuitable)
            return;
        lock (this)
        {
            if (_trouble is not null)
            {
                _trouble = null;
                ElectionLog.StoreIsBack(with.Logger, Store, with.Election, with.Clock.GetElapsedTime(_lastReached).TotalSeconds);
            }

            _lastReached = with.Clock.GetTimestamp();
        }
    }

    /// <summary>
    /// Counts a read as a success, unless heartbeats are refused: a replica or a server with a full disk still serves
    /// reads.
    /// </summary>
    public void SawSeat()
    {
        if (!_refusesHeartbeats)
            Reached();
    }

    public void HeartbeatEnded(bool wasRefused) => _refusesHeartbeats = wasRefused;

    public void Failed(Exception exception)
    {
        lock (this)
        {
            var first = _trouble is null;
            Interlocked.Exchange(ref _failedAt, with.Clock.GetTimestamp());
            _trouble = Describe(exception);
            if (!first && with.Clock.GetTimestamp() < _nextReminder)
                return;
            _nextReminder = with.Clock.After(Reminder);
            if (first)
                ElectionLog.StoreIsAway(with.Logger, Store, with.Election, _trouble);
            else
                ElectionLog.StoreIsStillAway(with.Logger, Store, with.Election, with.Clock.GetElapsedTime(_lastReached).TotalSeconds, _trouble);
        }
    }

    private string Store => with.Store.Kind;

    private string Describe(Exception exception) => exception switch
    {
        StoreUnavailableException => exception.Message,
        TimeoutException or OperationCanceledException => $"{Store} did not respond in time.",
        _ => $"{Store}: {exception.GetType().Name}: {exception.Message.ReplaceLineEndings(" ")}",
    };
}
