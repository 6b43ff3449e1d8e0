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
    private readonly ElectionContext _with;
    private readonly SeatObserver _observer;
    private readonly FailoverPolicy _failover;
    private readonly RetryPause _pause;
    private Candidacy? _candidacy;
    private CancellationTokenSource? _standing;
    private int _suspensions;

    public Campaign(ElectionContext with, SeatObserver observer, FailoverPolicy failover)
    {
        _with = with;
        _observer = observer;
        _failover = failover;
        _pause = new RetryPause(with);
    }

    /// <summary>
    /// Waits for a grant. Returns null if the attempt was canceled, or after the backoff if it failed.
    /// </summary>
    public async Task<Grant?> StandAsync()
    {
        var standsSince = _with.Clock.GetTimestamp();
        using var span = _with.Telemetry.Wait();
        // Not disposed, because another thread may cancel it just as the request completes.
        var standing = new CancellationTokenSource();
        Interlocked.Exchange(ref _standing, standing);
        try
        {
            // Checked after the source is published, so that a concurrent Stop is never missed.
            if (Stops)
                return null;
            using var accepted = _with.Health.IsUnsuitable ? AcceptUnlessRefused() : null;
            if (IsSuspended)
                await Task.Delay(Timeout.InfiniteTimeSpan, _with.Clock, standing.Token);
            // The priority is also read after that, so a concurrent change is either seen here or restarts the attempt.
            var candidacy = Present();
            var requested = _with.StoreTime.Now;
            var grant = _with.StoreTime.FromStore(await _with.Store.AcquireAsync(candidacy, standing.Token), requested);
            if (IsOfAnotherClock(grant, requested.Own))
                await RefuseAsync(grant);
            _with.Telemetry.CampaignEnded(_with.Clock.GetElapsedTime(standsSince), null);
            _with.OnCampaignEnded?.Invoke(null);
            _pause.Reset();
            _with.Health.IsUnsuitable = false;
            _with.Health.Reached();
            candidacy.SawToken(grant.Term.Token);
            return grant;
        }
        catch (OperationCanceledException) when (standing.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception exception)
        {
            _with.Telemetry.CampaignEnded(_with.Clock.GetElapsedTime(standsSince), exception);
            _with.Health.IsUnsuitable = exception is StoreUnavailableException { IsUnsuitable: true };
            _with.Health.Failed(exception);
            _with.OnCampaignEnded?.Invoke(exception);
            await _pause.NextAsync();
            return null;
        }
        finally
        {
            Volatile.Write(ref _standing, null);
        }
    }

    /// <summary>
    /// Cancels the current attempt after a change of priority, because a store ranks a waiter by the priority with
    /// which it joined the queue.
    /// </summary>
    public void StandAnew()
    {
        if (Volatile.Read(ref _standing) is { } standing)
            _with.Threads.Cancel(standing);
    }

    /// <summary>Whether the node refrains from acquiring the lease.</summary>
    public bool IsSuspended => Volatile.Read(ref _suspensions) > 0;

    /// <summary>Adds or removes a reason not to campaign.</summary>
    public void ChangeSuspensions(int change)
    {
        Interlocked.Add(ref _suspensions, change);
        StandAnew();
    }

    /// <summary>Passes an observed state of the lease to the current attempt.</summary>
    public void Saw(Sighting sighting) => Volatile.Read(ref _candidacy)?.Saw(_with.StoreTime.ToStore(sighting));

    /// <summary>Waits until the time has passed or the campaign is stopped.</summary>
    public async Task PauseAsync(TimeSpan time) => await _pause.ForAsync(time);

    public bool Stops => _pause.Stops;

    /// <summary>Cancels the current attempt or delay, and prevents further ones.</summary>
    public void Stop()
    {
        _pause.Stop();
        Volatile.Read(ref _standing)?.Cancel();
    }

    /// <summary>A follower's campaign has no result while it waits, so one that lasts counts as accepted.</summary>
    private ITimer AcceptUnlessRefused() => _with.Clock.CreateTimer(
        static health => ((StoreHealth)health!).IsUnsuitable = false, _with.Health, RequestBound.Longest, Timeout.InfiniteTimeSpan);

    /// <summary>
    /// A store from outside this library, or a wrapper around a store, does not report its clock. A trust window that
    /// starts in the future or long before the campaign shows that it uses a different one.
    /// </summary>
    private bool IsOfAnotherClock(Grant grant, long requestedAt) =>
        StoreCapabilities.Of(_with.Store).Clock is null &&
        (grant.AnchoredAt > _with.Clock.GetTimestamp() || _with.Clock.GetElapsedTime(grant.AnchoredAt, requestedAt) > _with.Times.Lease);

    /// <summary>Releases the lease, so that other nodes do not wait for it, and throws.</summary>
    private async Task RefuseAsync(Grant grant)
    {
        var (clock, lease) = (_with.Clock, _with.Times.Lease);
        var offset = clock.GetElapsedTime(clock.GetTimestamp(), grant.AnchoredAt);
        using var limit = new CancellationTokenSource(lease, clock);
        await _with.Store.ReleaseAsync(grant.Term, limit.Token).Within(lease, clock);
        throw new StoreUnavailableException(string.Create(
            CultureInfo.InvariantCulture,
            $"The {_with.Store.Kind} store dated a lease {offset.TotalSeconds:+0.###;-0.###} s from now, so its clock is not the candidate's. Create the store with BootClock.Instance."))
        {
            IsUnsuitable = true,
        };
    }

    /// <summary>
    /// Creates the request for an attempt, with this node's current priority and all terms that it knows.
    /// </summary>
    private Candidacy Present()
    {
        var (node, times) = (_with.Node, _with.Times);
        node.IsTermInDoubt = false;
        var candidacy = new Candidacy(_with.Election, node.Id, times.Lease, node.AdvertisedPriority, node.Address, _failover)
        {
            RetryPeriod = times.RetryPeriod,
            ReplacesDisconnected = _failover.Mode.OnDisconnect == true,
            WaitsForExpiry = _failover.Mode.OnDisconnect == false,
            IsForMigrations = node.Purpose == CandidatePurpose.Migrations,
        };
        var before = Interlocked.Exchange(ref _candidacy, candidacy);
        // Copied after the candidacy is published, so that no observation is missed in between.
        candidacy.SawToken(_observer.HighestTerm);
        if (_observer.LastHeld is { } held)
            candidacy.Saw(_with.StoreTime.ToStore(held));
        // The previous attempt may have learned of renewals while the observer was disconnected.
        candidacy.Remember([.. _observer.KnownTerms.Select(_with.StoreTime.ToStore), .. before?.KnownTerms ?? []]);
        return candidacy;
    }
}
