using System.Globalization;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Acquires the lease. Each attempt passes the store every term that this node has observed, and a failed attempt is
/// followed by a backoff.
/// </summary>
internal sealed class Campaign
{
    private readonly ElectionContext _context;
    private readonly LeaseObserver _observer;
    private readonly FailoverPolicy _failover;
    private readonly RetryDelay _pause;
    private readonly CampaignRecovery _recovery;
    private Candidacy? _candidacy;
    private CancellationTokenSource? _attempt;
    private long _startedAt;

    public Campaign(ElectionContext context, LeaseObserver observer, FailoverPolicy failover)
    {
        _context = context;
        _observer = observer;
        _failover = failover;
        _pause = new RetryDelay(context);
        _recovery = new CampaignRecovery(context);
    }

    /// <summary>When the current attempt started, or <see cref="long.MaxValue"/> while it backs off.</summary>
    public long StartedAt => Volatile.Read(ref _startedAt);

    /// <summary>Whether the node refrains from acquiring the lease.</summary>
    public bool IsSuspended => !_context.Node.Conduct.Campaigns;

    public bool IsStopped => _pause.IsStopped;

    /// <summary>
    /// Waits until the store grants the lease. Returns null if the attempt was canceled, or after the backoff if it
    /// failed.
    /// </summary>
    public async Task<Grant?> TryAcquireAsync()
    {
        var startedAt = _context.Clock.GetTimestamp();
        Volatile.Write(ref _startedAt, startedAt);
        using var span = _context.Telemetry.StartUntracedWait();
        // The cancellation source is not disposed, because another thread may cancel it just as the acquire request
        // completes.
        var attempt = new CancellationTokenSource();
        Interlocked.Exchange(ref _attempt, attempt);
        try
        {
            // The stop flag is checked after the cancellation source is published, so that a concurrent Stop is never
            // missed.
            if (IsStopped)
                return null;

            ForgetFailureIfIdle();
            using var watch = _recovery.WatchAttempt();
            if (IsSuspended)
                await Task.Delay(Timeout.InfiniteTimeSpan, _context.Clock, attempt.Token);

            // The priority is read after the cancellation source is published, so a concurrent priority change is
            // either seen here or restarts the attempt.
            var candidacy = CreateCandidacy();
            var requested = _context.StoreTime.Now;
            var granted = await _context.Store.AcquireAsync(candidacy, attempt.Token);
            var grant = _context.StoreTime.FromStore(granted, requested);
            if (UsesAnotherClock(grant, requested.Caller))
                await RefuseAsync(grant);

            RecordSuccess(startedAt);
            candidacy.SawToken(grant.Term.Token);
            return grant;
        }
        catch (OperationCanceledException) when (attempt.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception exception)
        {
            RecordFailure(startedAt, exception);
            await _pause.NextAsync();
            return null;
        }
        finally
        {
            Volatile.Write(ref _attempt, null);
        }
    }

    /// <summary>
    /// Cancels the current attempt to acquire the lease after a change of priority, because a store ranks a waiter by
    /// the priority with which it joined the queue.
    /// </summary>
    public void Restart()
    {
        ForgetFailureIfIdle();
        if (Volatile.Read(ref _attempt) is { } attempt)
            _context.Threads.Cancel(attempt);
    }

    /// <summary>Passes an observed state of the lease to the current attempt to acquire it.</summary>
    public void Observe(Sighting sighting)
    {
        Volatile.Read(ref _candidacy)?.Saw(_context.StoreTime.ToStore(sighting));
        _recovery.Observe(sighting);
    }

    /// <summary>Waits until the time has passed or the campaign is stopped.</summary>
    public async Task PauseAsync(TimeSpan time) => await _pause.DelayAsync(time);

    /// <summary>
    /// Cancels the current attempt to acquire the lease or the retry delay, and prevents further ones.
    /// </summary>
    public void Stop()
    {
        _pause.Stop();
        Restart();
    }

    private void RecordSuccess(long startedAt)
    {
        _context.Telemetry.CampaignEnded(_context.Clock.GetElapsedTime(startedAt), null);
        _context.OnCampaignEnded?.Invoke(null);
        _pause.Reset();
        _context.Health.RecordOwnLease();
    }

    private void RecordFailure(long startedAt, Exception exception)
    {
        _context.Telemetry.CampaignEnded(_context.Clock.GetElapsedTime(startedAt), exception);
        _context.Health.CampaignFailure = exception is StoreUnavailableException { IsUnsuitable: true }
            ? CampaignFailure.Unsuitable
            : CampaignFailure.Failed;
        ForgetFailureIfIdle();
        _context.Health.RecordFailure(exception);
        Volatile.Write(ref _startedAt, long.MaxValue);
        _context.OnCampaignEnded?.Invoke(exception);
    }

    /// <summary>A node that does not campaign is healthy whenever the store responds.</summary>
    private void ForgetFailureIfIdle()
    {
        if (IsSuspended || IsStopped)
            _context.Health.CampaignFailure = CampaignFailure.None;
    }

    /// <summary>
    /// A store from outside this library, or a wrapper around a store, does not report its clock. A trust window that
    /// starts in the future or long before the campaign shows that the store's clock differs from the candidate's.
    /// </summary>
    private bool UsesAnotherClock(Grant grant, long requestedAt)
    {
        if (StoreCapabilities.Of(_context.Store).Clock is not null)
            return false;

        var isInFuture = grant.AnchoredAt > _context.Clock.GetTimestamp();
        var isTooEarly = _context.Clock.GetElapsedTime(grant.AnchoredAt, requestedAt) > _context.Times.LeaseDuration;
        return isInFuture || isTooEarly;
    }

    /// <summary>
    /// Releases a lease that the store dated with a different clock, so that other nodes do not wait for it, and
    /// throws.
    /// </summary>
    private async Task RefuseAsync(Grant grant)
    {
        var clock = _context.Clock;
        var leaseDuration = _context.Times.LeaseDuration;
        var offset = clock.GetElapsedTime(clock.GetTimestamp(), grant.AnchoredAt);
        using var timeout = new CancellationTokenSource(leaseDuration, clock);
        await _context.Store.ReleaseAsync(grant.Term, timeout.Token).WithTimeout(leaseDuration, clock);
        throw new StoreUnavailableException(string.Create(
            CultureInfo.InvariantCulture,
            $"The {_context.Store.Kind} store dated a lease {offset.TotalSeconds:+0.###;-0.###} s from now, " +
            $"so its clock is not the candidate's. Create the store with BootClock.Instance."))
        {
            IsUnsuitable = true,
        };
    }

    /// <summary>
    /// Creates the request for an attempt to acquire the lease, with this node's current priority and all terms that it
    /// knows.
    /// </summary>
    private Candidacy CreateCandidacy()
    {
        var node = _context.Node;
        var times = _context.Times;
        node.IsTermInDoubt = false;
        var candidacy = new Candidacy(
            _context.Election, node.Id, times.LeaseDuration, node.Conduct.Priority, node.Address, _failover)
        {
            RetryPeriod = times.RetryPeriod,
            RenewPeriod = times.RenewPeriod,
            MayRenewBlocking = _context.Backup is { IsEnabled: true },
            FailoverOnDisconnect = _failover.Mode.OnDisconnect,
            IsForSideElection = node.Purpose is CandidatePurpose.Migrations or CandidatePurpose.Partition,
        };
        var before = Interlocked.Exchange(ref _candidacy, candidacy);
        // The observed terms are copied after the candidacy is published, so that no observation of the lease is missed
        // in between.
        candidacy.SawToken(_observer.HighestTerm);
        if (_observer.LastHeld is { } held)
            candidacy.Saw(_context.StoreTime.ToStore(held));

        // The previous acquire attempt may have learned of renewals while the lease observer was disconnected.
        var observedTerms = _observer.KnownTerms.Select(_context.StoreTime.ToStore);
        var earlierTerms = before?.KnownTerms ?? [];
        candidacy.Remember([.. observedTerms, .. earlierTerms]);
        return candidacy;
    }
}
