using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>
/// Reads and changes the lease record of one election, for all of its candidates and observers in this process.
/// </summary>
internal sealed class RecordLease
{
    private readonly RecordClient _client;
    private readonly TimeSpan _pollPeriod;
    private readonly SharedRecord<LeaseContent> _record;
    private readonly SharedCall<RecordView<LeaseContent>> _poll = new();
    private readonly Lock _gate = new();
    private volatile WakeSignal[] _listeners = [];
    private volatile LeaseState? _latest;
    private volatile PollSchedule? _schedule;

    public RecordLease(RecordClient client, string election, TimeSpan pollPeriod)
    {
        (_client, _pollPeriod) = (client, pollPeriod);
        _record = new(client, election, OnLatest);
    }

    /// <inheritdoc cref="SharedRecord{T}.IsPartition"/>
    public bool IsPartition => _record.IsPartition;

    /// <summary>The latest known state. It is available after the first read.</summary>
    public LeaseState Latest => _latest!;

    /// <summary>The schedule of this process's last campaign, or else that of an observer.</summary>
    public PollSchedule Schedule =>
        _schedule ?? PollSchedule.ForObserver(_pollPeriod, _latest?.Lease.Term?.LeaseDuration);

    /// <summary>The timeout of a request under <see cref="Schedule"/>.</summary>
    public TimeSpan Timeout => _client.TimeoutFor(Schedule.LeaseDuration);

    /// <summary>Whether a term holds the lease by the latest known state. It decides nothing about safety.</summary>
    public bool SeemsHeldUnder(Term term) => _latest is { } latest && latest.Lease.IsHeldUnder(term) &&
        _client.Clock.GetTimestamp() < latest.FreeAt(_client.Clock);

    public PollSchedule UseScheduleOf(Candidacy candidacy) =>
        _schedule = new PollSchedule(_pollPeriod, candidacy.RetryPeriod, candidacy.LeaseDuration);

    /// <summary>Sets the signal whenever a request of this process shows that the record has changed.</summary>
    public void AddListener(WakeSignal signal)
    {
        lock (_gate)
            _listeners = [.. _listeners, signal];
    }

    public void RemoveListener(WakeSignal signal)
    {
        lock (_gate)
            _listeners = [.. _listeners.Where(listener => listener != signal)];
    }

    public async Task<LeaseState> ReadAsync(TimeSpan timeout)
    {
        await _record.ReadAsync(timeout);
        return Latest;
    }

    /// <summary>Reads the record again if the last read could not parse it, and throws if it is still so.</summary>
    public Task ThrowIfUnreadableAsync(CancellationToken cancellationToken) => _record.IsUnreadable
        ? _record.ReadAsync(Timeout).AbandonOn(cancellationToken)
        : Task.CompletedTask;

    /// <summary>
    /// Returns the timestamp at which the latest state is one period old. Partitions poll at multiples of the period
    /// instead, so that they share their requests.
    /// </summary>
    public long NextPollAt(TimeSpan period)
    {
        var (receivedAt, ticks) = (Latest.View.ReceivedAt, period.ToTicksOf(_client.Clock));
        return receivedAt + ticks - (IsPartition ? receivedAt % ticks : 0);
    }

    /// <inheritdoc cref="SharedRecord{T}.EnterWriteQueueAsync"/>
    public ValueTask<IDisposable?> EnterWriteQueueAsync(LeaseState seen, CancellationToken cancellationToken) =>
        _record.EnterWriteQueueAsync(seen.View, cancellationToken);

    /// <summary>Reads the record unless a request of this process has returned it within the period.</summary>
    public async ValueTask PollAsync(TimeSpan period, CancellationToken cancellationToken)
    {
        if (_client.Clock.GetTimestamp() >= NextPollAt(period))
            await _poll.JoinAsync(() => _record.ReadAsync(Timeout)).AbandonOn(cancellationToken);
    }

    /// <summary>Replaces exactly the version that the caller has seen to be free.</summary>
    public async Task<bool> TryReplaceAsync(LeaseState seen, LeaseContent content, TimeSpan timeout) =>
        (await _record.TryWriteAsync(seen.View, content, timeout)).IsWritten;

    /// <returns>False if the term does not hold the lease.</returns>
    public Task<bool> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) => UpdateAsync(
        lease => lease.IsHeldUnder(term)
            ? lease with
            {
                Term = lease.Term! with
                {
                    Stamp = _client.CreateId(),
                    LeaseMilliseconds = leaseDuration.TotalMilliseconds,
                },
            }
            : null,
        UpdateMode.Owner,
        _client.TimeoutFor(leaseDuration),
        cancellationToken);

    /// <returns>False if the term does not hold the lease.</returns>
    public Task<bool> ReleaseAsync(Term term, CancellationToken cancellationToken) => UpdateAsync(
        lease => lease.IsHeldUnder(term) ? lease.Release(_client.CreateId()) : null,
        UpdateMode.Owner,
        Timeout,
        cancellationToken);

    /// <summary>Releases the lease if it still has the stamp of an acquisition that was abandoned.</summary>
    /// <remarks>
    /// The token cannot identify that acquisition. If it was never applied, the candidate's next campaign may have been
    /// granted the same token.
    /// </remarks>
    public Task<bool> RevokeAsync(string stamp) => UpdateAsync(
        lease => lease.Term?.Stamp == stamp ? lease.Release(_client.CreateId()) : null,
        UpdateMode.Owner,
        Timeout,
        CancellationToken.None);

    public Task<bool> AddWaiterAsync(QueuedCandidate waiter, CancellationToken cancellationToken) => UpdateAsync(
        lease => lease.Admits(waiter) ? lease.Enqueue(waiter) : null,
        UpdateMode.Contended,
        Timeout,
        cancellationToken);

    public Task<bool> RemoveWaitersAsync(IReadOnlyCollection<CandidateId> ids, CancellationToken cancellationToken) =>
        UpdateAsync(
            lease => lease.Queue.Any(waiter => ids.Contains(waiter.Id)) ? lease.Dequeue(ids, _client.CreateId()) : null,
            UpdateMode.Contended,
            Timeout,
            cancellationToken);

    private async Task<bool> UpdateAsync(
        Func<LeaseContent, LeaseContent?> change,
        UpdateMode mode,
        TimeSpan timeout,
        CancellationToken cancellationToken) =>
        (await _record.UpdateAsync(change, mode, timeout, cancellationToken)).IsWritten;

    private void OnLatest(RecordView<LeaseContent> view)
    {
        var previous = _latest;
        _latest = LeaseState.From(view, previous, _client.Clock);
        if (previous is not null && previous.View.Version == view.Version)
            return;
        foreach (var listener in _listeners)
            listener.Set();
    }
}
