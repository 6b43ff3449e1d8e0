namespace AspireElection;

/// <summary>
/// Decides when a follower has recovered from a failed campaign, because its next one has no result while it waits.
/// </summary>
internal sealed class CampaignRecovery(ElectionContext context)
{
    private Sighting? _lastExtension;
    private ITimer? _quietWait;

    /// <summary>After an ordinary failure, the wait outlasts a lease that its holder could not confirm.</summary>
    private TimeSpan QuietTime => context.Health.CampaignFailure == CampaignFailure.Unsuitable
        ? RequestTimeout.Max
        : context.Times.LeaseDuration + RequestTimeout.Max;

    /// <summary>Counts an attempt as normal once it has waited long enough. Dispose the result at its end.</summary>
    public IDisposable? WatchAttempt()
    {
        if (context.Health.CampaignFailure == CampaignFailure.None)
            return null;

        lock (this)
            _quietWait = context.Clock.CreateTimer(_ => OnQuiet(), null, QuietTime, Timeout.InfiniteTimeSpan);

        return new Undo(EndAttempt);
    }

    /// <summary>Only a renewal shows that another node leads. Its grant alone may never be confirmed.</summary>
    public void Observe(Sighting sighting)
    {
        if (sighting.Leader is not { } leader || leader.Matches(context.Node.Id))
            return;

        if (_lastExtension is not { } last || !leader.IsSameTerm(last.Leader))
        {
            _lastExtension = sighting;
            lock (this)
                _quietWait?.Change(QuietTime, Timeout.InfiniteTimeSpan);

            return;
        }

        // Two reads of the same expiry differ by their latency.
        if (context.Clock.GetElapsedTime(last.EndsAt, sighting.EndsAt) < context.Times.RenewPeriod / 2)
            return;

        _lastExtension = sighting;
        context.Health.RecordRenewalByOtherNode(isCampaignWaiting: Volatile.Read(ref _quietWait) is not null);
    }

    private void OnQuiet()
    {
        lock (this)
        {
            if (_quietWait is not null)
                context.Health.CampaignFailure = CampaignFailure.None;
        }
    }

    private void EndAttempt()
    {
        lock (this)
        {
            _quietWait?.Dispose();
            _quietWait = null;
        }
    }
}
