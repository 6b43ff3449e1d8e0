using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Tracks whether the store is available. It logs when an outage starts, once a minute during it, and when it ends.
/// </summary>
/// <remarks>The lock keeps those messages in order. A blocked logger holds it, so no property takes it.</remarks>
internal sealed class StoreHealth(ElectionContext context)
{
    public const string StarvedPool =
        "The thread pool is starved, which delays lease renewals. Limit the parallelism of blocking work, make it " +
        "asynchronous, move it to dedicated threads, or give the process more CPU time.";

    private const string UnprotectedStore =
        "UseRedis (without Sentinel or ConfirmByReplicas), UsePostgres and UseFile can keep the lease of a job that " +
        "fills the pool. UseDbContext and UseSql cannot, even on PostgreSQL, and neither can other stores.";

    private static readonly TimeSpan ReminderInterval = TimeSpan.FromMinutes(1);

    private long _lastSuccessAt = context.Clock.GetTimestamp();
    private long _respondedAt = long.MinValue;
    private long _nextReminder;
    private long _failedAt = long.MinValue;
    private long _errorSince;
    private long _longOutageAt = long.MinValue;
    private long _realOutageAt = long.MinValue;
    private long _starvationReminder = long.MinValue;
    private long _delayedAt = long.MinValue;
    private string? _error;
    private bool _hasLoggedDenial;
    private bool _hasRealFailure;
    private volatile bool _hasInjectedFailure;
    private volatile bool _refusesHeartbeats;
    private volatile bool _hasLostContact;
    private volatile CampaignFailure _campaignFailure;

    /// <summary>
    /// The failure of this node's campaign or renewal, until it recovers. Successful heartbeats and reads do not end
    /// that outage, because a store can serve them while it grants and renews no lease.
    /// </summary>
    public CampaignFailure CampaignFailure { get => _campaignFailure; set => _campaignFailure = value; }

    /// <summary>A one-line description of the current error, or null while the store is available.</summary>
    public string? Error => Volatile.Read(ref _error) ?? (IsOverdue ? $"{Store} has not responded yet." : null);

    /// <summary>How long the store has been unavailable, or zero while it is available.</summary>
    public TimeSpan Outage
    {
        get
        {
            if (Volatile.Read(ref _error) is null)
                return IsOverdue ? SinceLastSuccess : TimeSpan.Zero;

            // Zero would mean that the store is available.
            var elapsed = context.Clock.GetElapsedTime(Interlocked.Read(ref _errorSince));
            return TimeSpan.FromTicks(Math.Max(1, elapsed.Ticks));
        }
    }

    /// <summary>
    /// The part of <see cref="Outage"/> that failures prove. A follower to which the store responds again may need a
    /// lease duration to see a renewal, and one failed campaign must not take it out of a load balancer.
    /// </summary>
    public TimeSpan ProvenOutage
    {
        get
        {
            var hasResponded = FailedAt != long.MinValue && Interlocked.Read(ref _respondedAt) >= FailedAt;
            var awaitsProof = hasResponded && _campaignFailure == CampaignFailure.Failed;
            return awaitsProof ? context.Clock.GetElapsedTime(Interlocked.Read(ref _errorSince), FailedAt) : Outage;
        }
    }

    /// <summary>Whether a starved thread pool has recently delayed a renewal or another request.</summary>
    public bool IsStarved => WasPoolStarved && Volatile.Read(ref _error) is null or StarvedPool &&
        (Outage > TimeSpan.Zero || Interlocked.Read(ref _delayedAt) > context.Clock.After(-ReminderInterval));

    private bool WasPoolStarved => context.Threads.PoolStarvedAt > context.Clock.After(-context.Times.LeaseDuration);

    /// <summary>The timestamp of the last store failure, or <see cref="long.MinValue"/> if there was none.</summary>
    public long FailedAt => Interlocked.Read(ref _failedAt);

    /// <summary>
    /// Whether the store has hung or failed several requests in a row, so recently that the next term may only now be
    /// starting. A starved thread pool does not count, because the leader's work can cause it.
    /// </summary>
    public bool HadOutage => IsHanging || IsRecent(Interlocked.Read(ref _longOutageAt));

    /// <summary>Like <see cref="HadOutage"/>, but without the failures that a failover test has injected.</summary>
    public bool HadRealOutage => IsReallyHanging || IsRecent(Interlocked.Read(ref _realOutageAt));

    private bool IsHanging => IsOverdue && !WasPoolStarved;

    private bool IsReallyHanging => IsHanging && !_hasInjectedFailure;

    /// <summary>
    /// Whether a response from the store is overdue, given that a heartbeat is sent at least once per lease duration.
    /// Without this check, a frozen server would appear available until that heartbeat timed out.
    /// </summary>
    private bool IsOverdue => SinceLastSuccess > context.Times.LeaseDuration + context.Times.RetryPeriod;

    private TimeSpan SinceLastSuccess => context.Clock.GetElapsedTime(Interlocked.Read(ref _lastSuccessAt));

    public void RecordSuccess()
    {
        Interlocked.Exchange(ref _respondedAt, context.Clock.GetTimestamp());
        if (_campaignFailure != CampaignFailure.None)
            return;
        lock (this)
        {
            var outage = Outage;
            if (IsHanging)
                Interlocked.Exchange(ref _longOutageAt, context.Clock.GetTimestamp());
            if (IsReallyHanging)
                Interlocked.Exchange(ref _realOutageAt, context.Clock.GetTimestamp());

            Interlocked.Exchange(ref _lastSuccessAt, context.Clock.GetTimestamp());
            _hasRealFailure = false;
            _hasInjectedFailure = false;
            _hasLoggedDenial = false;
            _hasLostContact = false;
            if (Interlocked.Exchange(ref _error, null) is not (null or StarvedPool))
                ElectionLog.StoreRecovered(context.Logger, Store, context.Election, outage.TotalSeconds);
        }
    }

    /// <summary>
    /// Counts a successful read as proof that the store is available, unless it refuses heartbeats: a replica or a
    /// server with a full disk still serves reads.
    /// </summary>
    public void RecordRead()
    {
        if (!_refusesHeartbeats)
            RecordSuccess();
    }

    /// <summary>Records that the store has granted or renewed this node's lease, which ends any outage.</summary>
    public void RecordOwnLease()
    {
        _campaignFailure = CampaignFailure.None;
        RecordSuccess();
    }

    /// <summary>Records a failed renewal. If the term ends first, the outage continues as the campaign's.</summary>
    public void RecordRenewalFailure(Exception exception)
    {
        // A request that a full pool or a frozen process has delayed does not show that the store refuses leases.
        if (!WasPoolStarved && context.Node.Leadership is not null)
            _campaignFailure = CampaignFailure.Failed;

        RecordFailure(exception);
    }

    /// <summary>Records a failed heartbeat or observation of the lease.</summary>
    public void RecordContactFailure(Exception exception)
    {
        _hasLostContact = true;
        RecordFailure(exception);
    }

    /// <param name="isCampaignWaiting">Whether this node's campaign is waiting, rather than backing off.</param>
    public void RecordRenewalByOtherNode(bool isCampaignWaiting)
    {
        // If this node could read throughout the outage, one more read does not show that anything has changed.
        if (!isCampaignWaiting && !_hasLostContact)
            return;

        var failure = Interlocked.CompareExchange(ref _campaignFailure, CampaignFailure.None, CampaignFailure.Failed);
        if (failure == CampaignFailure.Failed)
            RecordRead();
    }

    public void RecordHeartbeat(bool wasRefused) => _refusesHeartbeats = wasRefused;

    /// <summary>Returns whether the pool explains a late request, and then logs that at most once a minute.</summary>
    public bool ReportStarvation()
    {
        if (!WasPoolStarved)
            return false;
        Interlocked.Exchange(ref _delayedAt, context.Clock.GetTimestamp());
        var dueAt = Interlocked.Read(ref _starvationReminder);
        if (context.Clock.GetTimestamp() >= dueAt &&
            Interlocked.CompareExchange(ref _starvationReminder, context.Clock.After(ReminderInterval), dueAt) == dueAt)
            LogStarvation(StarvedPool);
        return true;
    }

    /// <summary>Logs if the pool was starved when a term expired.</summary>
    public void ReportStarvedTerm()
    {
        if (WasPoolStarved)
            LogStarvation($"A term has expired. {StarvedPool}");
    }

    /// <summary>Logs that the pool is starved, however recently that was last logged.</summary>
    public void LogStarvation(string advice)
    {
        Interlocked.Exchange(ref _delayedAt, context.Clock.GetTimestamp());
        Interlocked.Exchange(ref _starvationReminder, context.Clock.After(ReminderInterval));
        if (StoreCapabilities.Of(context.Store).RenewBlocking is null)
            advice = $"{advice} {UnprotectedStore}";

        ElectionLog.PoolStarved(context.Logger, context.Election, ThreadPool.ThreadCount, advice);
    }

    public void RecordFailure(Exception exception)
    {
        // The pool can delay a request or break its connection, but it cannot make the server refuse it.
        var isRefused = exception is StoreUnavailableException error && (error.IsDenied || error.IsUnsuitable);
        var isStarved = !isRefused && ReportStarvation();
        lock (this)
        {
            var first = _error is null or StarvedPool;
            Interlocked.Exchange(ref _failedAt, context.Clock.GetTimestamp());
            if (_error is null)
                Interlocked.Exchange(ref _errorSince, FindStartOfOutage(exception));

            // An outage that began before the starvation is still the store's.
            _error = isStarved && first ? StarvedPool : Describe(exception);
            if (_error != StarvedPool)
                CountFailure(exception, first);

            var isDenied = exception is StoreUnavailableException { IsDenied: true };
            var isNew = first || (isDenied && !_hasLoggedDenial);
            if (_error == StarvedPool || (!isNew && context.Clock.GetTimestamp() < _nextReminder))
                return;
            (_nextReminder, _hasLoggedDenial) = (context.Clock.After(ReminderInterval), _hasLoggedDenial || isDenied);
            if (isDenied)
                ElectionLog.AccessDenied(context.Logger, Store, context.Election, _error);
            else if (first)
                ElectionLog.StoreUnavailable(context.Logger, Store, context.Election, _error);
            else
                ElectionLog.StoreStillUnavailable(context.Logger, Store, context.Election, Outage.TotalSeconds, _error);
        }
    }

    private static bool IsTimeout(Exception? exception) => exception is not null &&
        (exception is TimeoutException or OperationCanceledException || IsTimeout(exception.InnerException));

    /// <summary>
    /// An idle follower's last request can be a lease duration old. Only a store that hangs may have been unavailable
    /// since then without an error.
    /// </summary>
    private long FindStartOfOutage(Exception firstFailure) =>
        IsOverdue || IsTimeout(firstFailure) ? _lastSuccessAt : _failedAt;

    private void CountFailure(Exception exception, bool isFirst)
    {
        if (!isFirst)
            Interlocked.Exchange(ref _longOutageAt, _failedAt);

        if (exception is StoreUnavailableException { IsInjected: true })
            _hasInjectedFailure = true;
        else if (_hasRealFailure)
            Interlocked.Exchange(ref _realOutageAt, _failedAt);
        else
            _hasRealFailure = true;
    }

    private bool IsRecent(long timestamp) => timestamp > context.Clock.After(context.Times.LeaseDuration * -3);

    private string Store => context.Store.Kind;

    public string Describe(Exception exception) => exception switch
    {
        StoreUnavailableException => exception.Message,
        TimeoutException or OperationCanceledException => $"{Store} did not respond in time.",
        _ => $"{Store}: {exception.GetType().Name}: {exception.Message.ReplaceLineEndings(" ")}",
    };
}
