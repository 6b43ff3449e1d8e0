using System.Globalization;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Renews a node's leases from a dedicated thread while the node's own work fills the thread pool and delays the leader
/// loops. Another node would only start that work over, and fill its own pool.
/// </summary>
/// <remarks>
/// One instance serves the election, its migrations and its partitions, because they share the pool: while one tenant's
/// job executes, the jobs of the others wait in its queue. A node whose pool is blocked by other code is not protected.
/// </remarks>
/// <param name="main">The context of the main election.</param>
/// <param name="starvationLimit">See <see cref="ElectionOptions.StarvationLimit"/>.</param>
internal sealed class BackupRenewer(ElectionContext main, TimeSpan starvationLimit)
{
    private readonly Lock _gate = new();
    private readonly HashSet<LeaderLoop> _terms = [];
    private IDisposable? _poolWatch;
    private Task _reporting = Task.CompletedTask;
    private bool _isRenewing;
    private bool _hasNewDoubt;
    private bool _hasWarned;
    private long _retryAt = long.MinValue;
    private long _renewedAt = long.MinValue;
    private long _limitReachedAt = long.MinValue;
    private long _limitReportedAt = long.MinValue;

    /// <summary>Whether the options and the store allow backup renewals.</summary>
    public bool IsEnabled => starvationLimit > TimeSpan.Zero && RenewBlocking is not null;

    /// <summary>Whether a backup renewal has succeeded within the last lease duration.</summary>
    public bool IsActive => IsRecent(Volatile.Read(ref _renewedAt));

    private BlockingRenewal? RenewBlocking => StoreCapabilities.Of(main.Store).RenewBlocking;

    private ElectionDurations Times => main.Times;

    private TimeProvider Clock => main.Clock;

    /// <summary>A renewal is late once its loop has used a quarter of the time left for its confirmation.</summary>
    private TimeSpan LateAfter => Times.RenewPeriod + (Times.TrustDuration - Times.RenewPeriod) / 4;

    /// <summary>Protects a term until the result is disposed.</summary>
    public IDisposable Protect(LeaderLoop term)
    {
        lock (_gate)
        {
            _terms.Add(term);
            _poolWatch ??= main.Threads.WatchPool(StartRenewals);
        }

        if (term.Renewer.HasUnresolvedDoubt)
            OnDoubt();
        return new Undo(() => Remove(term));
    }

    /// <summary>
    /// Verifies a term in doubt without waiting for the next check of a full pool, because another node may lead.
    /// </summary>
    public void OnDoubt()
    {
        if (!main.Threads.IsPoolFull)
            return;

        Volatile.Write(ref _hasNewDoubt, true);
        StartRenewals();
    }

    /// <summary>Returns whether the starvation limit is why a term has expired, and then logs that.</summary>
    public bool ReportLimit(LeaderLoop expired)
    {
        if (!HasReachedLimit(expired) || !IsRecent(Volatile.Read(ref _limitReachedAt)))
            return false;

        // Thousands of partitions can expire together.
        if (!IsRecent(Interlocked.Exchange(ref _limitReportedAt, Clock.GetTimestamp())))
        {
            main.Health.LogStarvation(string.Create(
                CultureInfo.InvariantCulture,
                $"A term has expired, because the pool left its leader loop waiting for longer than the " +
                $"{nameof(ElectionOptions.StarvationLimit)} of {starvationLimit.TotalSeconds:0.###} s. " +
                $"Limit the work's parallelism, for example with Parallel.ForEachAsync, or raise that option."));
        }

        return true;
    }

    private void Remove(LeaderLoop term)
    {
        lock (_gate)
        {
            _terms.Remove(term);
            if (_terms.Count > 0)
                return;

            _poolWatch?.Dispose();
            _poolWatch = null;
        }
    }

    /// <summary>Does not block, because callers such as the deadline thread must not wait for the store.</summary>
    private void StartRenewals()
    {
        if (!Interlocked.Exchange(ref _isRenewing, true))
            _ = main.Threads.StartRenewals(RenewLateTermsAsync);
    }

    private async Task RenewLateTermsAsync()
    {
        try
        {
            var hasNewDoubt = Interlocked.Exchange(ref _hasNewDoubt, false);
            var isBackingOff = !hasNewDoubt && Clock.GetTimestamp() < _retryAt;
            if (isBackingOff || RenewBlocking is not { } renew)
                return;

            var terms = SelectTerms();
            if (terms.Count > 0)
                await RenewAsync(renew, terms);
        }
        catch (Exception exception)
        {
            Finish(answered: [], exception);
        }
        finally
        {
            // OnDoubt sets its flag and then reads this one. With a barrier on both sides, no doubt is missed.
            Interlocked.Exchange(ref _isRenewing, false);
            if (Volatile.Read(ref _hasNewDoubt))
                StartRenewals();
        }
    }

    /// <summary>Returns the terms that need a backup renewal and may have one.</summary>
    private List<LeaderLoop> SelectTerms()
    {
        List<LeaderLoop> current;
        lock (_gate)
            current = [.. _terms.Where(term => term.Leadership.IsTrusted)];

        // A term in doubt is verified even if it is not protected, because another node may already lead.
        var inDoubt = current.Where(term => term.Renewer.HasUnresolvedDoubt && IsEnabled);
        return [.. SelectProtected(current).Union(inDoubt)];
    }

    private List<LeaderLoop> SelectProtected(List<LeaderLoop> current)
    {
        // Only current terms count, so work that has outlived its term protects nothing.
        var isBusy = current.Exists(term => main.Threads.IsExecuting(term.Leadership.PoolUsage));
        if (!isBusy)
            return [];

        // A term that has not started has no work to lose, and another node can start it sooner.
        var late = current.FindAll(term => term.HasStarted && IsLate(term));
        if (late.RemoveAll(HasReachedLimit) > 0)
            Volatile.Write(ref _limitReachedAt, Clock.GetTimestamp());

        // The host's shutdown waits for the pool, which stays full until the work is canceled.
        if (main.Host.IsStopRequested)
            late.ForEach(term => term.Resign(LossReason.Stopped));

        return late;
    }

    private async Task RenewAsync(BlockingRenewal renew, List<LeaderLoop> terms)
    {
        // Each request is sent after this instant, so a trust window that counts from it ends before the lease does.
        var sentAt = Clock.GetTimestamp();
        var renewals = renew(terms.ConvertAll(term => term.Leadership.Term), Times.LeaseDuration);
        List<LeaderLoop> answered = [];
        Exception? failure = null;
        foreach (var (term, renewal) in terms.Zip(renewals))
        {
            try
            {
                var answer = await renewal;
                term.Renewer.ApplyRenewal(sentAt, answer);
                Volatile.Write(ref _renewedAt, Clock.GetTimestamp());
                answered.Add(term);
            }
            catch (Exception exception)
            {
                // The renewal may or may not have been applied, so the trust window is neither extended nor closed.
                failure = exception;
            }
        }

        Finish(answered, failure);
    }

    /// <summary>Reports on another thread, because this one must stay free to find that a term is lost.</summary>
    private void Finish(List<LeaderLoop> answered, Exception? failure)
    {
        if (failure is not null)
            _retryAt = Clock.After(Times.RenewPeriod / 4);

        // Reports must not accumulate behind a blocked logger, and a later round reports the same conditions.
        if (_reporting.IsCompleted)
            _reporting = main.Threads.StartReport(() => Report(answered, failure));
    }

    private void Report(List<LeaderLoop> answered, Exception? failure)
    {
        foreach (var term in answered)
            term.Renewer.ReportResponse();

        if (answered.Count > 0)
            main.Health.ReportStarvation();

        if (failure is not null && !_hasWarned)
            ElectionLog.BusyWorkUnprotected(main.Logger, main.Election, main.Health.Describe(failure));

        _hasWarned = failure is not null;
    }

    private bool IsLate(LeaderLoop term) => Clock.GetElapsedTime(term.Renewer.ConfirmedAt) > LateAfter;

    private bool HasReachedLimit(LeaderLoop term) => Clock.GetElapsedTime(term.LastIterationAt) >= starvationLimit;

    private bool IsRecent(long timestamp) => timestamp > Clock.After(-Times.LeaseDuration);
}
