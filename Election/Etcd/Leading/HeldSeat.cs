using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>A seat that was granted through this store: renewed by its lease, watched by its key and those behind it.</summary>
internal sealed class HeldSeat : IDisposable
{
    /// <summary>After so many watches that ended soon it is not the server that comes and goes: then there are pauses between them.</summary>
    private const int MostBrief = 5;

    private readonly EtcdCalls _calls;
    private readonly TimeProvider _clock;
    private readonly Candidacy _candidacy;
    private readonly Wake _wake;
    private readonly TermRecord _record;
    private volatile SeatLook _seen;
    private volatile bool _isOld;
    private volatile bool _over;

    /// <param name="calls">To the server.</param>
    /// <param name="clock">Of the node.</param>
    /// <param name="candidacy">Whose seat it is.</param>
    /// <param name="record">Its term.</param>
    /// <param name="anchoredAt">From when on trust is counted.</param>
    /// <param name="seen">The seat with its line, as it was seen before the grant.</param>
    /// <param name="givenBack">True where the leader before gave the seat back.</param>
    public HeldSeat(
        EtcdCalls calls, TimeProvider clock, Candidacy candidacy, TermRecord record, long anchoredAt, SeatLook seen, bool? givenBack)
    {
        _calls = calls;
        _clock = clock;
        _candidacy = candidacy;
        _record = record;
        _seen = seen;
        _wake = new Wake(clock, candidacy.LeaseDuration / 10);
        Grant = new Grant(new Term(candidacy.Election, candidacy.Id, record.Token), anchoredAt) { GivenBack = givenBack };
        _ = Apart.Start(WatchAsync);
    }

    public Grant Grant { get; }

    public Term Term => Grant.Term;

    /// <summary>How many stand behind the leader, as far as it was told.</summary>
    public int KnownBehind => _seen.Line.Count(p => p.Key != _record.Key);

    /// <summary>
    /// Two requests, because none does both: the key is still the one that was granted, and the lease is kept. A lease
    /// that is kept says nothing of a key that somebody deleted.
    /// </summary>
    public async ValueTask<RenewAnswer> RenewAsync(TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        var (_, keptAt) = await _calls.DoAndKeepAsync(
            Txn.Of(Txn.Get(_record.Key)), _record.Lease, RequestBound.Of(leaseDuration), cancellationToken, isHeld: look => look.KeyOf(0).Created == _record.Created);
        return keptAt is null ? RenewAnswer.Lost : RenewAnswer.Renewed;
    }

    public async ValueTask ReleaseAsync(CancellationToken cancellationToken)
    {
        // The end of its watch has time; who waits for the seat has not.
        _over = true;
        try
        {
            await _calls.GiveBackAsync(Term.Election, _record, Naming(), cancellationToken);
        }
        finally
        {
            Dispose();
        }

        // Nothing hangs on the lease any more. Revoked now, its write would be stored before the term of who follows.
        _ = RevokeLaterAsync();
    }

    /// <summary>The seat is lost; its lease must not go on living beside the next term.</summary>
    public Task AbandonAsync()
    {
        Dispose();
        // Who holds the seat hears of its loss first: whoever is next waits for as long as this lease lives.
        return RevokeLaterAsync();
    }

    public void Dispose()
    {
        _over = true;
        _wake.Set();
    }

    private async Task RevokeLaterAsync()
    {
        await Task.Delay(_candidacy.LeaseDuration / 10, _clock);
        await _calls.RevokeAsync(_record.Lease);
    }

    /// <summary>
    /// Null where nobody can be given the seat by its name: nobody is there, or a better one stands behind who is next, or a foreign
    /// candidate, or who is next is of a version that takes no term that it did not ask for.
    /// </summary>
    private Txn? Naming()
    {
        var seen = _seen;
        var behind = seen.Line.Where(p => p.Key != _record.Key).ToList();
        // One of this very incarnation was left by an attempt that it has given up: nobody is there to take the term.
        if (behind is not [{ Candidate: { } holder, Lease: { } lease, Seconds: > 0 } next, ..] || holder == _record.Holder ||
            behind.Exists(p => p.Candidate is null || p.Priority > next.Priority))
            return null;
        var token = FencingToken.Next(next.TokenAfter(_record) - 1, _candidacy.HighestToken, _calls.Time.Microseconds);
        var named = new TermRecord(
            token, holder, next.Address, _calls.Time.Now, next.Key, next.Created, lease, next.Seconds, _record.First, Released: false);
        return _record.To(Term.Election, named, seen.Revision);
    }

    /// <summary>
    /// Tells the candidate to renew at once when its key is deleted, and whenever the connection broke or came back: the
    /// server behind it may have been restarted empty. The same watch tells that somebody came or went behind the leader.
    /// </summary>
    private async Task WatchAsync()
    {
        // The grant is told first: opening a watch takes its time.
        await Task.Yield();
        var brief = 0;
        for (var revision = _seen.Revision + 1; !_over; revision = 0)
        {
            var openedAt = _clock.GetTimestamp();
            using var watch = new WatchStream(_calls, EtcdKeys.Line(Term.Election), revision, Hear, _wake.Set);
            // The history since the last watch may be compacted; what happened meanwhile the renewal finds.
            var isBack = revision == 0;
            while (watch.Trouble is null && !_over)
            {
                if (isBack && watch.HasBegun)
                {
                    (isBack, _isOld) = (false, true);
                    _candidacy.RenewNow();
                }

                if (_isOld)
                    await LookAsync();
                else
                    await _wake.WaitUntilAsync(_clock.After(_candidacy.LeaseDuration));
            }

            if (_over)
                return;
            _candidacy.RenewNow();
            brief = _clock.GetElapsedTime(openedAt) < _candidacy.RetryPeriod ? brief + 1 : 0;
            if (brief <= MostBrief)
                await _calls.PauseAsync(_candidacy.RetryPeriod);
            else
                await _wake.WaitUntilAsync(_clock.After(_candidacy.RetryPeriod));
        }
    }

    /// <summary>A picture that is not true any more harms nothing: a successor is named only where it still is.</summary>
    private async ValueTask LookAsync()
    {
        _isOld = false;
        try
        {
            _seen = SeatLook.Of(await _calls.DoAsync(Txn.Of(SeatLook.Operations(Term.Election)), CancellationToken.None));
        }
        catch (StoreUnavailableException)
        {
            // The renewals say what is wrong.
        }
    }

    private void Hear(WatchEvent told)
    {
        // By the release of this very seat.
        if (_over)
            return;
        _isOld = true;
        _wake.Set();
        if (told.IsDeleted && told.Key.Key == _record.Key)
            _candidacy.RenewNow();
    }
}
