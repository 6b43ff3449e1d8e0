using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Reports this node's <see cref="DeploymentName"/>, and looks up the members'. Not thread-safe.</summary>
/// <remarks>
/// A member's record has no room for a name that every store and every release can read. A report is therefore an entry
/// in the member list of a side election, which is written once, and is read only when a member has joined. Production
/// reports only in response to another environment, so that it stores nothing while it is alone.
/// </remarks>
internal sealed class MemberNames(ElectionContext context, DeploymentName own)
{
    /// <summary>A report follows its node's first heartbeat, so the first lookup can miss it.</summary>
    private const int LookupsOfProduction = 2;

    /// <summary>Production may need both of its lookups before it responds.</summary>
    private const int LookupsOfOthers = 6;

    private const int MaxRemovalsPerLookup = 10;

    private readonly string _election = SideElection.NameOf(context.Election, SideElection.JobCommands);
    private readonly Dictionary<CandidateId, DeploymentName> _names = [];
    private HashSet<CandidateId> _seen = [];
    private DateTimeOffset? _joined;
    private long _nextLookupAt;
    private int _lookupsLeft;
    private bool _isStored;
    private volatile bool _hasSentReport;

    /// <summary>Whether any report conflicts with this node's name, even that of a node which has crashed.</summary>
    public bool HasConflict => _names.Values.Any(own.ConflictsWith);

    private CandidateId Self => context.Node.Id;

    private TimeSpan Timeout => context.Times.MembershipTimeout;

    /// <summary>Returns null if the member has not reported a name.</summary>
    public DeploymentName? Of(Member member) => member.Id == Self ? own : _names.GetValueOrDefault(member.Id);

    /// <summary>Adds a name that is known from another source.</summary>
    public void Learn(Member member, DeploymentName name) => _names[member.Id] = name;

    /// <summary>Whether <see cref="UpdateAsync"/> has nothing to do.</summary>
    public bool IsCurrent(IReadOnlyList<Member> members) =>
        _lookupsLeft == 0 && !HasRejoined(members) && !HasNewcomer(members) && !MustReport(members);

    /// <summary>Reads all reports, for a node that is not a member yet.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken) => Apply(await ListAsync(cancellationToken));

    /// <summary>Makes the requests that the member list of a heartbeat calls for, which is usually none.</summary>
    public async Task UpdateAsync(IReadOnlyList<Member> members, CancellationToken cancellationToken)
    {
        PlanLookups(members);
        var isLookupDue = _lookupsLeft > 0 && context.Clock.GetTimestamp() >= _nextLookupAt;
        IReadOnlyList<Member>? reports = null;
        if (isLookupDue && !MustReport(members))
            Apply(reports = await ListAsync(cancellationToken));

        if (MustReport(members))
            Apply(reports = await ReportAsync(cancellationToken));

        if (reports is null)
            return;

        _lookupsLeft = HasUnnamed(members) ? Math.Max(_lookupsLeft - 1, 0) : 0;
        // A change of role causes heartbeats in quick succession, which would use up the lookups.
        _nextLookupAt = context.Clock.After(context.Times.HeartbeatPeriod / 2);
        await RemoveStaleAsync(members, reports, cancellationToken);
    }

    /// <summary>Removes this node's report, if it has any. Any thread may call it.</summary>
    public async Task LeaveAsync()
    {
        if (!_hasSentReport)
            return;

        try
        {
            using var timeout = new CancellationTokenSource(RequestTimeout.Cleanup, context.Clock);
            await context.Store.LeaveAsync(_election, Self, timeout.Token)
                .WithTimeout(RequestTimeout.Cleanup, context.Clock);
        }
        catch (Exception)
        {
            // A later lookup of another node removes the report.
        }
    }

    private void PlanLookups(IReadOnlyList<Member> members)
    {
        // The store has lost its data, or this node was removed as stale. Either may have cost it its report.
        if (HasRejoined(members))
        {
            _joined = FindSelf(members)?.Joined;
            _isStored = false;
            _seen = [];
        }

        if (HasNewcomer(members))
        {
            _lookupsLeft = own.IsProduction ? LookupsOfProduction : LookupsOfOthers;
            _nextLookupAt = long.MinValue;
        }

        _seen = [.. ListPeers(members).Select(member => member.Id)];
        if (!HasUnnamed(members))
            _lookupsLeft = 0;
    }

    private Member? FindSelf(IReadOnlyList<Member> members) => members.FirstOrDefault(member => member.Id == Self);

    private IEnumerable<Member> ListPeers(IReadOnlyList<Member> members) =>
        members.Where(member => member.Id != Self && !member.IsStandby);

    private bool HasRejoined(IReadOnlyList<Member> members) => FindSelf(members)?.Joined != _joined;

    private bool HasNewcomer(IReadOnlyList<Member> members) => ListPeers(members).Any(peer => !_seen.Contains(peer.Id));

    private bool HasUnnamed(IReadOnlyList<Member> members) => ListPeers(members).Any(peer => Of(peer) is null);

    private bool MustReport(IReadOnlyList<Member> members) =>
        !_isStored && (!own.IsProduction || ListPeers(members).Any(peer => Of(peer) is { IsProduction: false }));

    private Task<IReadOnlyList<Member>> ListAsync(CancellationToken cancellationToken) =>
        context.Store.ListAsync(_election, cancellationToken).WithTimeout(Timeout, context.Clock, cancellationToken);

    private Task<IReadOnlyList<Member>> ReportAsync(CancellationToken cancellationToken)
    {
        _hasSentReport = true;
        var report = new Member(_election, Self, Role.Observer, Priority: 0, own.ToText(), Term: 0);
        return context.Store.HeartbeatAsync(report, cancellationToken)
            .WithTimeout(Timeout, context.Clock, cancellationToken);
    }

    private void Apply(IReadOnlyList<Member> reports)
    {
        _isStored = FindSelf(reports) is not null;
        foreach (var gone in _names.Keys.Except(_seen).ToList())
            _names.Remove(gone);

        foreach (var report in reports)
        {
            if (DeploymentName.Parse(report.Address) is { } name)
                _names[report.Id] = name;
        }
    }

    /// <summary>Removes the reports of crashed nodes. A recent one may be newer than the member list.</summary>
    private async Task RemoveStaleAsync(
        IReadOnlyList<Member> members, IReadOnlyList<Member> reports, CancellationToken cancellationToken)
    {
        var writtenBefore = FindSelf(members)?.LastHeartbeat - context.Times.NodeTimeout;
        var stale = reports.ExceptBy(members.Select(member => member.Id), report => report.Id)
            .Where(report => report.LastHeartbeat < writtenBefore);
        foreach (var report in stale.Take(MaxRemovalsPerLookup))
        {
            await context.Store.LeaveAsync(_election, report.Id, cancellationToken)
                .WithTimeout(Timeout, context.Clock, cancellationToken);
        }
    }
}
