using System.ComponentModel;

namespace AspireElection;

/// <summary>What a store needs to know of a candidate that stands in line. Safe for use by several threads.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Candidacy
{
    private readonly Action? _renewNow;
    private readonly ICandidacyListener? _node;
    private Sighting? _lastSeen;
    private Sighting[] _known = [];
    private long _highestToken;
    private long _highestTokenOfOthers;

    /// <summary>Stands in line.</summary>
    /// <param name="election">The election's name.</param>
    /// <param name="id">Who stands.</param>
    /// <param name="leaseDuration">How long a silent leader keeps the seat.</param>
    /// <param name="priority">Higher is preferred; ties go to the lower node id, compared ordinally.</param>
    /// <param name="address">Absolute URL of the node, shown to others; null when it has none.</param>
    /// <param name="renewNow">See <see cref="RenewNow"/>.</param>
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

    /// <summary>A candidate's own, without a delegate for each.</summary>
    internal Candidacy(string election, CandidateId id, TimeSpan leaseDuration, int priority, string? address, ICandidacyListener node)
        : this(election, id, leaseDuration, priority, address) => _node = node;

    /// <summary>The election's name.</summary>
    public string Election { get; }

    /// <summary>Who stands.</summary>
    public CandidateId Id { get; }

    /// <summary>How long a silent leader keeps the seat.</summary>
    public TimeSpan LeaseDuration { get; }

    /// <summary>Higher is preferred.</summary>
    public int Priority { get; }

    /// <summary>Absolute URL of the node, or null.</summary>
    public string? Address { get; }

    /// <summary>How often the store looks where it cannot be told. At most the lease; default a fifth of it.</summary>
    public TimeSpan RetryPeriod { get => field > TimeSpan.Zero ? field : LeaseDuration / 5; init; }

    /// <summary>See <see cref="ElectionOptions.FailoverOnDisconnect"/>.</summary>
    internal bool ReplacesDisconnected { get; init; }

    /// <summary>Whether an unreleased lease must expire first, even if the store sees that its holder has disconnected.</summary>
    internal bool WaitsForExpiry { get; init; }

    /// <summary>Whether this is a request for the migration lease of another election.</summary>
    internal bool IsForMigrations { get; init; }

    /// <summary>The highest token that this candidate has seen of any term, 0 before the first.</summary>
    public long HighestToken => Interlocked.Read(ref _highestToken);

    /// <summary>
    /// The same without this candidate's own terms. A leader that gives its place back may name its successor (etcd): that term is
    /// known to everybody, the successor among them, before it leads, and has to be above all others but not above itself.
    /// </summary>
    internal long HighestTokenOfOthers => Interlocked.Read(ref _highestTokenOfOthers);

    /// <summary>
    /// The last that was seen of the seat. A store that lost its word (wiped, restored, promoted) hands out a seat
    /// that somebody still trusts in; a candidate therefore takes no seat before <see cref="Sighting.EndsAt"/> of a
    /// term that it knows, unless the store shows the release of that very term.
    /// </summary>
    public Sighting? LastSeen => Volatile.Read(ref _lastSeen);

    /// <summary>
    /// The terms of others that this candidate was told of, released ones among them. A store takes no seat before the
    /// <see cref="Sighting.EndsAt"/> of one that it does not remember: it lost its data, and somebody may still trust in that term.
    /// </summary>
    public IReadOnlyList<Sighting> KnownTerms => Volatile.Read(ref _known);

    /// <summary>
    /// Keeps what was seen of the seat. A seat that is free without a release is what a wiped store shows: it says
    /// nothing about the term that was seen before, which is kept.
    /// </summary>
    public void Saw(Sighting sighting)
    {
        if (sighting.Leader is not null || sighting.Released)
            Volatile.Write(ref _lastSeen, sighting);
        if (sighting.Leader is not { } leader)
            return;
        Raise(ref _highestToken, leader.Term);
        if (leader.Incarnation == Id.Incarnation)
            return;
        Raise(ref _highestTokenOfOthers, leader.Term);
        SeenTerms.Add(ref _known, sighting);
    }

    /// <summary>Keeps terms that this node was told of before it stood.</summary>
    internal void Remember(IReadOnlyList<Sighting> known)
    {
        foreach (var term in known)
            SeenTerms.Add(ref _known, term, mayBeOld: true);
    }

    /// <summary>
    /// Those of the known terms that somebody may still trust in. One's own past terms are not among them: who asks for the seat has stopped leading.
    /// Nor is a foreign leader, which has no incarnation, and no token by which a store could remember it.
    /// </summary>
    internal IEnumerable<Sighting> TrustedTerms(TimeProvider clock)
    {
        var now = clock.GetTimestamp();
        return Volatile.Read(ref _known).Where(k => k.EndsAt > now && k.Leader!.Incarnation.Length > 0);
    }

    /// <summary>
    /// Until when a seat may not be taken although the store shows it as free: the store lost a term, or never heard of it, that somebody may
    /// still trust in. The least value where there is none. Of a term that the store remembers it knows the end, whoever was given the seat since;
    /// that a later one was released says nothing of those before the loss.
    /// </summary>
    /// <param name="clock">Of the timestamps.</param>
    /// <param name="remembers">Whether the store remembers the term of a token.</param>
    internal long LostUntil(TimeProvider clock, Func<long, bool> remembers) =>
        TrustedTerms(clock).Where(k => !remembers(k.Leader!.Term)).Max(k => (long?)k.EndsAt) ?? long.MinValue;

    /// <summary>
    /// The oldest term of another that may still be trusted in, and until when; 0 where there is none. A store that remembers it remembers
    /// all that came after it.
    /// </summary>
    internal (long Term, long Until) OldestAlive(TimeProvider clock) =>
        TrustedTerms(clock).MinBy(k => k.Leader!.Term) is { } oldest
            ? (oldest.Leader!.Term, oldest.EndsAt)
            : (0, long.MinValue);

    /// <summary>Keeps a token that was seen.</summary>
    public void SawToken(long token)
    {
        Raise(ref _highestToken, token);
        Raise(ref _highestTokenOfOthers, token);
    }

    /// <summary>
    /// A store calls this when it has reason to doubt the term that it granted (the connection broke or came back, the
    /// server ended the session): the candidate renews at once, and the answer decides. Never blocks, may be called
    /// from any thread.
    /// </summary>
    public void RenewNow()
    {
        _renewNow?.Invoke();
        _node?.Doubt();
    }

    /// <summary>
    /// The connection with which a term ends has closed: trust in it ends before this returns, whatever else is under way. From any thread.
    /// </summary>
    internal void Disconnected(Term term)
    {
        _node?.Disconnected(term);
        // A grant that is still on its way has begun no term yet.
        RenewNow();
    }

    /// <summary>The connection of the leader in this term has closed. Whether this candidate may replace it at once.</summary>
    internal bool MayReplace(Leader leader) => _node?.MayReplace(leader) ?? true;

    /// <summary>Nobody sees whether the leader's connection is open, so its lease decides.</summary>
    internal void CannotReplace(string trouble) => _node?.CannotReplace(trouble);

    private static void Raise(ref long highest, long token)
    {
        long known;
        while ((known = Interlocked.Read(ref highest)) < token)
            Interlocked.CompareExchange(ref highest, token, known);
    }
}
