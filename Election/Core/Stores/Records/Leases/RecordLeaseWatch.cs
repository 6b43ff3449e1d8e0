namespace AspireElection.Stores.Records;

/// <summary>
/// Polls the lease record for its observers. It sends no request while a candidate in this process keeps the record
/// current.
/// </summary>
internal sealed class RecordLeaseWatch : LeaseWatch
{
    private readonly RecordLease _lease;
    private readonly TimeProvider _clock;
    private volatile Sighting? _newest;

    public RecordLeaseWatch(RecordLease lease, TimeProvider clock, ObservedLease observed)
        : base(observed, clock) => (_lease, _clock) = (lease, clock);

    public override Sighting? Newest => _newest;

    /// <summary>The period is short just after the lease has become free, when a new leader is expected.</summary>
    private TimeSpan PollPeriod
    {
        get
        {
            var (state, schedule) = (_lease.Latest, _lease.Schedule);
            var freeFor = _clock.GetElapsedTime(state.FreeAt(_clock), state.View.ReceivedAt);
            return freeFor >= TimeSpan.Zero && freeFor < schedule.RetryPeriod
                ? schedule.PeriodAt(0)
                : schedule.RetryPeriod;
        }
    }

    protected override async ValueTask<long> RefreshAsync(bool woken)
    {
        if (_newest is null)
        {
            _lease.AddListener(Signal);
            await _lease.ReadAsync(_lease.Timeout);
        }
        else
        {
            await _lease.PollAsync(PollPeriod, CancellationToken.None);
        }

        if (_lease.Latest.ToSighting(_clock) is var sighting && sighting != _newest)
        {
            _newest = sighting;
            Observed.Publish();
        }

        return _lease.NextPollAt(PollPeriod);
    }

    protected override void StopListening() => _lease.RemoveListener(Signal);
}
