using System.Globalization;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Stands in line until the seat is granted: one try of the store after the other, each with all that is known of the
/// seat, and with a growing pause after those that failed.
/// </summary>
internal sealed class Campaign
{
    private readonly ElectionContext _with;
    private readonly SeatObserver _observer;
    private readonly RetryPause _pause;
    private Candidacy? _candidacy;
    private CancellationTokenSource? _standing;
    private int _suspensions;

    public Campaign(ElectionContext with, SeatObserver observer)
    {
        _with = with;
        _observer = observer;
        _pause = new RetryPause(with);
    }

    /// <summary>One try; null when it failed, after a pause, or was ended to stand anew.</summary>
    public async Task<Grant?> StandAsync()
    {
        var standsSince = _with.Clock.GetTimestamp();
        using var span = _with.Telemetry.Wait();
        // Never disposed, because it may be cancelled in the moment in which the store answers.
        var standing = new CancellationTokenSource();
        Interlocked.Exchange(ref _standing, standing);
        try
        {
            // After it can be found by who stops the node.
            if (Stops)
                return null;
            using var accepted = _with.Health.IsUnsuitable ? AcceptUnlessRefused() : null;
            if (IsSuspended)
                await Task.Delay(Timeout.InfiniteTimeSpan, _with.Clock, standing.Token);
            // After it can be told of a new priority, so that one of both is the newest.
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
    /// The node presents itself differently: stores that know a waiter by what it said when it lined up would go on
    /// ranking it by that.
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

    /// <summary>What was seen of the seat while the node stands.</summary>
    public void Saw(Sighting sighting) => Volatile.Read(ref _candidacy)?.Saw(_with.StoreTime.ToStore(sighting));

    /// <summary>Until the time has passed or the node stops.</summary>
    public async Task PauseAsync(TimeSpan time) => await _pause.ForAsync(time);

    /// <summary>Whether the node stops.</summary>
    public bool Stops => _pause.Stops;

    /// <summary>The node stops: it stands no more, and waits no more.</summary>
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
        _with.Store is not IStoreClock { Clock: not null } &&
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

    /// <summary>The node as it stands now, with all that it knows of the seat.</summary>
    private Candidacy Present()
    {
        var candidacy = _with.Node.Stand();
        var before = Interlocked.Exchange(ref _candidacy, candidacy);
        // After it can be told itself, so that nothing is missed in between.
        candidacy.SawToken(_observer.HighestTerm);
        if (_observer.LastHeld is { } held)
            candidacy.Saw(_with.StoreTime.ToStore(held));
        // The last one may have heard of renewals beside a watch that was broken.
        candidacy.Remember([.. _observer.KnownTerms.Select(_with.StoreTime.ToStore), .. before?.KnownTerms ?? []]);
        return candidacy;
    }
}
