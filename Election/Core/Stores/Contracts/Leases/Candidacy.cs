namespace AspireElection;

/// <summary>Describes a campaigning candidate to a store. This type is thread-safe.</summary>
public sealed class Candidacy
{
    private readonly Action? _renewNow;
    private readonly ICandidacyListener? _listener;
    private Sighting? _lastSeen;
    private Sighting[] _known = [];
    private long _highestToken;
    private long _highestTokenOfOthers;

    /// <summary>Initializes a new instance.</summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="id">The identity of the candidate.</param>
    /// <param name="leaseDuration">How long an unresponsive leader keeps the lease.</param>
    /// <param name="priority">
    /// The priority. Higher values are preferred, and ties go to the lower node ID, compared ordinally.
    /// </param>
    /// <param name="address">The node's absolute URL, which is shown to other nodes, or null.</param>
    /// <param name="renewNow">The action that <see cref="RenewNow"/> invokes.</param>
    public Candidacy(
        string election,
        CandidateId id,
        TimeSpan leaseDuration,
        int priority = 0,
        string? address = null,
        Action? renewNow = null)
    {
        Election = election;
        Id = id;
        LeaseDuration = leaseDuration;
        Priority = priority;
        Address = address;
        _renewNow = renewNow;
    }

    /// <summary>
    /// Used by <see cref="Candidate"/>. Passing a listener avoids allocating a delegate per candidacy.
    /// </summary>
    internal Candidacy(
        string election,
        CandidateId id,
        TimeSpan leaseDuration,
        int priority,
        string? address,
        ICandidacyListener listener)
        : this(election, id, leaseDuration, priority, address) => _listener = listener;

    /// <summary>Gets the name of the election.</summary>
    public string Election { get; }

    /// <summary>Gets the identity of the candidate.</summary>
    public CandidateId Id { get; }

    /// <summary>Gets how long an unresponsive leader keeps the lease.</summary>
    public TimeSpan LeaseDuration { get; }

    /// <summary>Gets the candidate's priority. Higher values are preferred.</summary>
    public int Priority { get; }

    /// <summary>Gets the node's absolute URL, or null if it has none.</summary>
    public string? Address { get; }

    /// <summary>
    /// Gets how often the store polls when notifications are unavailable. Must not exceed the lease duration. The
    /// default is one fifth of the lease duration.
    /// </summary>
    public TimeSpan RetryPeriod { get => field > TimeSpan.Zero ? field : LeaseDuration / 5; init; }

    /// <summary>How often the leader renews its lease.</summary>
    internal TimeSpan RenewPeriod { get => field > TimeSpan.Zero ? field : LeaseDuration / 3; init; }

    /// <summary>Whether the leader may renew through <see cref="Stores.StoreCapabilities.RenewBlocking"/>.</summary>
    internal bool MayRenewBlocking { get; init; }

    /// <summary>See <see cref="ElectionOptions.FailoverOnDisconnect"/>.</summary>
    internal bool FailoverOnDisconnect { get; init; }

    /// <summary>Whether this is a request for the lease of a partition or of another side election.</summary>
    internal bool IsForSideElection { get; init; }

    /// <summary>Whether the lease is rarely held, so a store may request it before it prepares to wait.</summary>
    internal bool ExpectsFreeLease { get; init; }

    /// <summary>Gets the highest fencing token that this candidate has seen, or 0 if it has seen none.</summary>
    public long HighestToken => Interlocked.Read(ref _highestToken);

    /// <summary>
    /// The highest fencing token seen, excluding this candidate's own terms. On etcd, a releasing leader may name its
    /// successor, which then sees its own term before it leads. That term's token must exceed all others, but not
    /// itself.
    /// </summary>
    internal long HighestTokenOfOthers => Interlocked.Read(ref _highestTokenOfOthers);

    /// <summary>Gets the last observation of a held or released lease, or null if there is none.</summary>
    /// <remarks>
    /// A store that lost acknowledged writes (it was flushed, restored or failed over) may offer a lease that a leader
    /// still relies on. A candidate therefore acquires no lease before the <see cref="Sighting.EndsAt"/> of a known
    /// term, unless the store shows that this exact term was released.
    /// </remarks>
    public Sighting? LastSeen => Volatile.Read(ref _lastSeen);

    /// <summary>Gets the observed terms of other candidates, including released ones.</summary>
    /// <remarks>
    /// If a store has no record of one of these terms, it has lost data and that term's leader may still be working.
    /// The store must not acquire the lease before that term's <see cref="Sighting.EndsAt"/>.
    /// </remarks>
    public IReadOnlyList<Sighting> KnownTerms => Volatile.Read(ref _known);

    /// <summary>
    /// Records an observation of the lease. A lease that is free without having been released may be the result of data
    /// loss, so it does not replace the previous observation.
    /// </summary>
    public void Saw(Sighting sighting)
    {
        if (sighting.Leader is not null || sighting.Released)
            Volatile.Write(ref _lastSeen, sighting);
        if (sighting.Leader is not { } leader)
            return;
        RaiseTo(ref _highestToken, leader.Term);
        if (leader.Incarnation == Id.Incarnation)
            return;
        RaiseTo(ref _highestTokenOfOthers, leader.Term);
        ObservedTerms.Add(ref _known, sighting);
    }

    /// <summary>Adds the terms that this node observed before it started campaigning.</summary>
    internal void Remember(IReadOnlyList<Sighting> known)
    {
        foreach (var term in known)
            ObservedTerms.Add(ref _known, term, mayBeStale: true);
    }

    /// <summary>
    /// Returns the known terms whose leaders may still be working. This excludes the candidate's own past terms,
    /// because it has stepped down, and leases written by other applications, which have no incarnation and no token
    /// that a store could recognize.
    /// </summary>
    internal IEnumerable<Sighting> TrustedTerms(TimeProvider clock)
    {
        var now = clock.GetTimestamp();
        return Volatile.Read(ref _known).Where(k => k.EndsAt > now && k.Leader!.Incarnation.Length > 0);
    }

    /// <summary>
    /// Returns the timestamp before which a free lease must not be acquired, because the store has no record of a term
    /// whose leader may still be working. Returns <see cref="long.MinValue"/> if there is no such term.
    /// </summary>
    /// <remarks>
    /// The store knows when a term that it remembers has ended. The release of a later term says nothing about the
    /// terms from before the data loss.
    /// </remarks>
    /// <param name="clock">The clock of the timestamps.</param>
    /// <param name="remembers">Returns whether the store has a record of the term with the given fencing token.</param>
    internal long LostUntil(TimeProvider clock, Func<long, bool> remembers) =>
        TrustedTerms(clock).Where(k => !remembers(k.Leader!.Term)).Max(k => (long?)k.EndsAt) ?? long.MinValue;

    /// <summary>
    /// Returns the token and expiry of the oldest term whose leader may still be working, or token 0 if there is none.
    /// A store that remembers this term also remembers all later ones.
    /// </summary>
    internal (long Term, long Until) OldestAlive(TimeProvider clock) =>
        TrustedTerms(clock).MinBy(k => k.Leader!.Term) is { } oldest
            ? (oldest.Leader!.Term, oldest.EndsAt)
            : (0, long.MinValue);

    /// <summary>Records an observed fencing token, so that the next term gets a higher one.</summary>
    public void SawToken(long token)
    {
        RaiseTo(ref _highestToken, token);
        RaiseTo(ref _highestTokenOfOthers, token);
    }

    /// <summary>
    /// Makes the candidate renew immediately to verify its lease. A store calls this when the term may have been lost,
    /// for example after a disconnect, a reconnect or the end of a session. It never blocks and can be called from any
    /// thread.
    /// </summary>
    public void RenewNow()
    {
        _renewNow?.Invoke();
        _listener?.Doubt();
    }

    /// <summary>
    /// Reports that the connection that holds a term has closed. The trust window is closed before this method returns.
    /// It can be called from any thread.
    /// </summary>
    internal void Disconnected(Term term)
    {
        _listener?.Disconnected(term);
        // If the grant is still in flight, there is no leadership to end yet, so it must be verified by a renewal.
        RenewNow();
    }

    /// <summary>Reports that the store has a later term. The trust window is closed before this returns.</summary>
    internal void Superseded(Term term) => _listener?.Superseded(term);

    /// <summary>Returns whether this candidate may immediately replace a leader whose connection has closed.</summary>
    internal bool MayReplace(Leader leader) => _listener?.MayReplace(leader) ?? true;

    /// <summary>
    /// Reports that the leader's connection cannot be monitored, so a failover must wait for its lease to expire.
    /// </summary>
    internal void CannotReplace(string error) => _listener?.CannotReplace(error);

    /// <summary>Reports that a guarantee is weaker than documented, because of the store's client.</summary>
    internal void ReportLimitation(string limitation) => _listener?.ReportLimitation(limitation);

    private static void RaiseTo(ref long highest, long token)
    {
        long known;
        while ((known = Interlocked.Read(ref highest)) < token)
            Interlocked.CompareExchange(ref highest, token, known);
    }
}
