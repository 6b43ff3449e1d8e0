using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text;
using AspireElection.History;

namespace AspireElection.Telemetry;

/// <summary>Every instrument and span of the library. Meter and source are both called <see cref="Name"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ElectionTelemetry
{
    /// <summary>The name of the meter and of the activity source.</summary>
    public const string Name = "AspireElection";

    private static readonly Meter Meter = new(Name);
    private static readonly ActivitySource Source = new(Name);
    private static readonly HashSet<ElectionTelemetry> Live = [];

    private static readonly Counter<long> Transitions = Meter.CreateCounter<long>(
        "election.transitions", "{transition}", "Changes of this node's leadership, by reason");

    private static readonly Histogram<double> CampaignDuration = CreateDuration(
        "election.campaign.duration", "From standing in line to the grant, or to the failure");

    private static readonly Histogram<double> RenewalDuration = CreateDuration("election.renewal.duration", "Round trip of a renewal");

    private static readonly Histogram<double> LeadershipDuration = CreateDuration("election.leadership.duration", "From grant to end");

    private static readonly Histogram<double> LeaderlessDuration = CreateDuration(
        "election.leaderless.duration", "How long nobody led before a new leader, as it saw it");

    private static readonly Counter<long> JobRuns = Meter.CreateCounter<long>(
        "election.job.runs", "{run}", "Ended runs of leader jobs, by outcome");

    private static readonly UpDownCounter<long> JobsRunning = Meter.CreateUpDownCounter<long>(
        "election.job.running", "{run}", "Runs of leader jobs that are under way");

    private static readonly Histogram<double> JobDuration = CreateDuration("election.job.duration", "Duration of runs of leader jobs");

    private static readonly Counter<long> FanOutDropped = Meter.CreateCounter<long>(
        "election.fanout.dropped", "{message}", "Changes, sightings and announcements that a slow subscriber lost");

    private static readonly Counter<long> StaleWrites = Meter.CreateCounter<long>(
        "election.stale_writes.refused", "{write}", "Writes refused because a newer term has written");

    private static readonly Counter<long> ClockJumps = Meter.CreateCounter<long>(
        "election.clock.jumps", "{jump}", "Steps of the host's wall clock against its boot clock, and suspends");

    private static readonly Counter<long> MajorityChanges = Meter.CreateCounter<long>(
        "election.majority.changes", "{change}", "Losses and returns of a quorum's majority, and changes of how many are missing");

    private readonly Candidate _candidate;
    private readonly string _store;
    private readonly bool _tellsElections;
    private readonly bool _isMuted;
    private long _termBefore;
    private TimeSpan _led;
    private TimeSpan _toldLed;

    static ElectionTelemetry()
    {
        Meter.CreateObservableGauge("election.is_leader", () => Observe(t => t.Seen.IsLeader ? 1L : 0L, leads => leads.Sum()), null, "1 where this node leads");
        // Of leaders alone: the sum over all nodes would be no term.
        Meter.CreateObservableGauge("election.term", () => Observe(t => t.Seen.Term, terms => terms.Max(), t => t._candidate.IsLeader), null, "The term in which this node leads");
        Meter.CreateObservableCounter(
            "election.led", () => Observe(t => t.Led, led => led.Sum()), "s", "How long this node has led: over all nodes a second a second, unless nobody leads");
        Meter.CreateObservableGauge(
            "election.lease.remaining", () => Observe(t => t.Seen.LeaseRemaining.TotalSeconds, left => left.Min()), "s", "What is left of the leader's lease");
        Meter.CreateObservableGauge("election.members", () => Observe(t => (long)t.Seen.Members.Count, members => members.Sum()), "{member}", "Members of the election");
    }

    internal ElectionTelemetry(Candidate candidate, string store, bool tellsElections, bool isMuted)
    {
        _candidate = candidate;
        _store = store;
        _tellsElections = tellsElections;
        _isMuted = isMuted;
    }

    internal void Register()
    {
        if (_isMuted)
            return;
        lock (Live)
            Live.Add(this);
    }

    internal void Unregister()
    {
        lock (Live)
            Live.Remove(this);
    }

    /// <summary>
    /// What a store does while a node waits in line, perhaps for days, is in no trace: to which failover the campaign belongs is known at its
    /// end (<see cref="BecameLeader"/>).
    /// </summary>
    internal Activity? Wait()
    {
        Activity.Current = null;
        return _isMuted || !Source.HasListeners() ? null : new Activity("wait").SetIdFormat(ActivityIdFormat.W3C).Start();
    }

    internal Activity? StartRenewal(long term) => Start("renew", term);

    internal Activity? StartHandOver(long term, LossReason reason) =>
        Start("hand-over", term, Failover(term))?.SetTag("reason", Text(reason));

    /// <summary>A part of what is under way; where that has no span, a part of it has none.</summary>
    internal static Activity? StartStep(string name) => Activity.Current is null ? null : Source.StartActivity(name);

    /// <summary>The first job of a term is the end of the failover that brought it.</summary>
    internal Activity? StartJob(string job, long term)
    {
        var before = Interlocked.Exchange(ref _termBefore, 0);
        return Start($"job {job}", term, before > 0 ? Failover(before) : default)?.SetTag("election.job", job);
    }

    internal void CampaignEnded(TimeSpan duration, Exception? error)
    {
        Record(CampaignDuration, duration, With(error));
        if (error is null)
            return;
        using var span = Start("campaign");
        Fail(span, error);
    }

    internal void RenewalEnded(TimeSpan duration, Exception? error) => Record(RenewalDuration, duration, With(error));

    internal void BecameLeader(Leadership held, Succession seen)
    {
        Count(Transitions, With("reason", "elected"));
        if (seen.Leaderless is { } gap)
            Record(LeaderlessDuration, gap, Tags(_tellsElections));
        var before = seen.Previous?.Term ?? 0;
        Volatile.Write(ref _termBefore, before);
        // From when the seat was free: the campaign itself may have waited for days.
        var took = seen.Leaderless > seen.Granted ? seen.Leaderless.Value : seen.Granted;
        using var span = Start("campaign", held.Token, before > 0 ? Failover(before) : default, held.Since - took);
    }

    internal void LostLeadership(TimeSpan duration, LossReason reason)
    {
        lock (this)
            _led += duration;
        Count(Transitions, With("reason", Text(reason)));
        Record(LeadershipDuration, duration, With("reason", Text(reason)));
    }

    internal void JobBegins(string job) => CountRunning(job, 1);

    internal void JobEnded(string job, string outcome, TimeSpan duration)
    {
        CountRunning(job, -1);
        var tags = With("outcome", outcome);
        tags.Add("election.job", job);
        Count(JobRuns, tags);
        Record(JobDuration, duration, tags);
    }

    internal void ChangeDropped() => Count(FanOutDropped, Tags(_tellsElections));

    internal void ClockJumped() => Count(ClockJumps, Tags(_tellsElections));

    /// <summary>A slow listener lost an announcement of the leader of its process.</summary>
    internal static void AnnouncementDropped(string election) => FanOutDropped.Add(1, new KeyValuePair<string, object?>("election.name", election));

    /// <summary>A slow observer of a store lost a sighting.</summary>
    internal static void SightingDropped(string election, string store) => FanOutDropped.Add(
        1, new("election.name", election), new KeyValuePair<string, object?>("election.store", store));

    /// <summary>So many of the peers that may vote answer now; half of them and less are no majority.</summary>
    internal static void MajorityChanged(string election, int reachable, int eligible) => MajorityChanges.Add(
        1,
        new("election.name", election),
        new("election.store", "quorum"),
        new("election.majority", reachable > eligible / 2));

    /// <summary>A write of <paramref name="term"/> to <paramref name="sink"/> was refused.</summary>
    internal static void StaleWriteRefused(Term term, string sink)
    {
        TagList tags = default;
        tags.Add("election.name", term.Election);
        tags.Add("election.node.id", term.Candidate.NodeId);
        tags.Add("election.sink", sink);
        // A term does not know where its election lives; its candidate does, until it is stopped.
        if (StoreOf(term) is { } store)
            tags.Add("election.store", store);
        StaleWrites.Add(1, tags);
    }

    private static string? StoreOf(Term term)
    {
        lock (Live)
            return Live.FirstOrDefault(t => t._candidate.Id == term.Candidate && t._candidate.Election == term.Election)?._store;
    }

    /// <summary>The reason as it stands in event lines and attributes.</summary>
    public static string Text(LossReason reason) => reason switch
    {
        LossReason.Resigned => "resigned",
        LossReason.Expired => "expired",
        LossReason.Lost => "lost",
        LossReason.Preempted => "preempted",
        LossReason.Stopped => "stopped",
        _ => throw new ArgumentOutOfRangeException(nameof(reason), reason, null),
    };

    internal static void Fail(Activity? activity, Exception exception)
    {
        activity?.SetStatus(ActivityStatusCode.Error, exception.Message);
        activity?.SetTag("error.type", exception.GetType().FullName);
    }

    private ElectionSnapshot Seen => _candidate.Snapshot();

    /// <summary>How long this node has led in all. Never less than before: a counter that goes back would be taken for a new process.</summary>
    private double Led
    {
        get
        {
            lock (this)
            {
                var led = _led + (_candidate.Leadership?.Age ?? TimeSpan.Zero);
                return (_toldLed = led > _toldLed ? led : _toldLed).TotalSeconds;
            }
        }
    }

    /// <summary>
    /// The trace of all that ends a term and begins the next one, in whichever processes that happens: its number is made of the term, which all
    /// of them know.
    /// </summary>
    private ActivityContext Failover(long term)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{_store}/{_candidate.Election}/{term}"));
        return new(ActivityTraceId.CreateFromBytes(hash.AsSpan(0, 16)), default, ActivityTraceFlags.Recorded, isRemote: true);
    }

    /// <summary>One measurement of each election, and of those without a series of their own one of each node and store.</summary>
    private static IEnumerable<Measurement<T>> Observe<T>(
        Func<ElectionTelemetry, T> value, Func<IEnumerable<T>, T> together, Func<ElectionTelemetry, bool>? which = null)
        where T : struct
    {
        ElectionTelemetry[] live;
        lock (Live)
            live = [.. Live.Where(t => which?.Invoke(t) != false)];
        foreach (var one in live.Where(t => t._tellsElections))
            yield return new Measurement<T>(value(one), one.Tags(true));
        foreach (var many in live.Where(t => !t._tellsElections).GroupBy(t => (t._store, t._candidate.Id.NodeId)))
            yield return new Measurement<T>(together(many.Select(value)), many.First().Tags(false));
    }

    /// <summary>From a millisecond, as long as a renewal takes, to a day, as long as somebody leads: the usual boundaries begin at 5, made for milliseconds.</summary>
    private static Histogram<double> CreateDuration(string name, string description) => Meter.CreateHistogram(name, "s", description, null, new InstrumentAdvice<double>
    {
        HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 3600, 86400],
    });

    private Activity? Start(string name, long? term = null, ActivityContext trace = default, DateTimeOffset since = default)
    {
        // A root of its own: whatever activity started the loop, an election must not hang below it for ever; nor may the
        // spans of others, where nobody listens to its own.
        if (Activity.Current is not null)
            Activity.Current = null;
        if (_isMuted || !Source.HasListeners())
            return null;
        var activity = Source.StartActivity(name, ActivityKind.Internal, trace, Tags(true), null, since);
        return term is null ? activity : activity?.SetTag("election.term", term);
    }

    private void CountRunning(string job, int more)
    {
        if (!_isMuted)
            JobsRunning.Add(more, With("election.job", job));
    }

    private void Count(Counter<long> counter, in TagList tags)
    {
        if (!_isMuted)
            counter.Add(1, tags);
    }

    private void Record(Histogram<double> histogram, TimeSpan duration, in TagList tags)
    {
        if (!_isMuted)
            histogram.Record(duration.TotalSeconds, tags);
    }

    private TagList Tags(bool tellsElection)
    {
        TagList tags = default;
        if (tellsElection)
            tags.Add("election.name", _candidate.Election);
        tags.Add("election.store", _store);
        tags.Add("election.node.id", _candidate.Id.NodeId);
        return tags;
    }

    private TagList With(string key, string value)
    {
        var tags = Tags(_tellsElections);
        tags.Add(key, value);
        return tags;
    }

    private TagList With(Exception? error) => error is null ? Tags(_tellsElections) : With("error.type", error.GetType().FullName!);
}
