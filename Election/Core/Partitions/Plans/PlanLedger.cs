using System.Globalization;
using System.Text.Json;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>
/// Reads and writes the plan in the planning election's ledger, and notices when the store has lost its data. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// The key <c>origin</c> is written only when it is missing, and never with the same value twice. While it is
/// unchanged, the store has therefore lost nothing, even if a planner has rewritten the plan from memory.
/// </remarks>
internal sealed class PlanLedger(ILedger ledger, string election, TimeProvider clock)
{
    /// <summary>How far <see cref="ActiveAt"/> may lag while a service with a fixed count has a planner.</summary>
    public static readonly TimeSpan ActivityPeriod = TimeSpan.FromHours(1);

    private const string PlanKey = "plan";
    private const string OriginKey = "origin";
    private const string ListedKey = "listed";
    private const string RemovedKey = "removed";
    private const string SupplementKey = "supplement";
    private const string ActiveKey = "active";

    private string? _json;
    private string? _origin;
    private string? _removedJson;
    private string? _supplementJson;
    private PartitionPlan? _storedPlan;
    private PlanSupplement? _supplement;
    private DateTimeOffset? _listedAt;
    private DateTimeOffset? _activeAt;
    private bool _isValid;

    /// <summary>The last valid plan with the last valid supplement. Each is kept when the store loses it.</summary>
    public PartitionPlan? Plan { get; private set; }

    /// <summary>
    /// When the source returned the plan's keys, or null if that is unknown. No occurrence has passed between that
    /// time and the last such call.
    /// </summary>
    public DateTimeOffset? ListedAt => _listedAt > Plan?.ListedAt ? _listedAt : Plan?.ListedAt;

    /// <summary>When a planner last ran, or null if unknown. A plan's version dates its planner's term.</summary>
    public DateTimeOffset? ActiveAt => new[] { _activeAt, FencingToken.TimeOf(Plan?.Version ?? 0) }.Max();

    /// <summary>
    /// The removed keys that may have unfinished runs. A listing has times only if the key's record may lack them.
    /// </summary>
    public IReadOnlyDictionary<string, KeyListing> Removed { get; private set; } = new Dictionary<string, KeyListing>();

    /// <summary>Whether this node has ever read or written a <see cref="PlanSupplement"/>.</summary>
    public bool KnowsSupplement => _supplement is not null;

    /// <summary>Whether the last read found a valid plan and its origin.</summary>
    public bool IsIntact => _isValid && _origin is not null;

    /// <summary>Whether the stored plan has a format that this release cannot read.</summary>
    public bool HasNewerFormat { get; private set; }

    /// <summary>When the last successful read was sent.</summary>
    public long ReadAt { get; private set; } = long.MinValue;

    /// <summary>When this node last noticed that the store had lost its data, or null if it never has.</summary>
    public long? LossNoticedAt { get; private set; }

    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        var sentAt = clock.GetTimestamp();
        var entries = await ledger.ReadAsync(election, string.Empty, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        var (json, origin) = (entries.GetValueOrDefault(PlanKey), entries.GetValueOrDefault(OriginKey));
        if (origin != _origin && (_origin is not null || LossNoticedAt is not null))
            LossNoticedAt = clock.GetTimestamp();
        if (json != _json)
        {
            var plan = json is null ? null : PlanFormat.Read(json);
            _storedPlan = plan ?? _storedPlan;
            _isValid = plan is not null;
            HasNewerFormat = plan is null && json is not null && PlanFormat.IsNewer(json);
        }

        var supplement = entries.GetValueOrDefault(SupplementKey);
        var hasChanged = json != _json || supplement != _supplementJson;
        if (hasChanged)
            SetSupplement(supplement);

        var removed = entries.GetValueOrDefault(RemovedKey);
        if (hasChanged || removed != _removedJson)
            SetRemoved(removed);

        _listedAt = ParseTime(entries.GetValueOrDefault(ListedKey));
        _activeAt = ParseTime(entries.GetValueOrDefault(ActiveKey));
        (_json, _origin, ReadAt) = (json, origin, sentAt);
    }

    /// <summary>Stores a later <see cref="ListedAt"/>. That is cheaper than a plan, which every node reads.</summary>
    public async Task WriteListedAtAsync(Term term, DateTimeOffset time, CancellationToken cancellationToken)
    {
        await ledger.WriteAsync(term, ListedKey, time.ToString("O"), cancellationToken);
        _listedAt = time;
    }

    /// <summary>Stores a later <see cref="ActiveAt"/>.</summary>
    public async Task WriteActiveAtAsync(Term term, DateTimeOffset time, CancellationToken cancellationToken)
    {
        await ledger.WriteAsync(term, ActiveKey, time.ToString("O"), cancellationToken);
        _activeAt = time;
    }

    /// <summary>Stores the keys and times of <see cref="Removed"/>. The supplement has the rest.</summary>
    public async Task WriteRemovedAsync(
        Term term, Dictionary<string, KeyListing> removed, CancellationToken cancellationToken)
    {
        var times = removed.ToDictionary(entry => entry.Key, entry => entry.Value.RemovedAt!.Value);
        var json = JsonSerializer.Serialize(times, PlanJson.Default.DictionaryStringDateTimeOffset);
        await ledger.WriteAsync(term, RemovedKey, json, cancellationToken);
        SetRemoved(json);
    }

    /// <summary>Stores the supplement, unless the store has it.</summary>
    public async Task WriteSupplementAsync(Term term, PlanSupplement supplement, CancellationToken cancellationToken)
    {
        var json = SupplementFormat.Write(supplement);
        if (json == _supplementJson)
            return;

        await ledger.WriteAsync(term, SupplementKey, json, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        SetSupplement(json);
        SetRemoved(_removedJson);
    }

    /// <summary>Writes the plan under a new version, and reads it back.</summary>
    /// <param name="term">A term of the planning election.</param>
    /// <param name="plan">The changed plan.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task WriteAsync(Term term, PartitionPlan plan, CancellationToken cancellationToken)
    {
        // Tokens follow the store's clock, so versions keep increasing when the store loses its data.
        var version = Math.Max(plan.Version + 1, term.Token);
        var needsOrigin = _origin is null;
        await ledger.WriteAsync(term, PlanKey, PlanFormat.Write(plan with { Version = version }), cancellationToken);
        if (needsOrigin)
        {
            var origin = string.Create(CultureInfo.InvariantCulture, $"{term.Candidate} {clock.GetTimestamp()}");
            await ledger.WriteAsync(term, OriginKey, origin, cancellationToken);
        }

        await ReadAsync(cancellationToken);
    }

    private static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? JobState.NullIfImplausible(time)
            : null;

    private void SetSupplement(string? json)
    {
        if (json is not null && json != _supplementJson)
            _supplement = SupplementFormat.Read(json) ?? _supplement;

        _supplementJson = json;
        Plan = _storedPlan is null ? null : (_supplement ?? PlanSupplement.Empty).Complete(_storedPlan);
    }

    /// <summary>A key that the plan has was returned again, or the plan without it was never written.</summary>
    private void SetRemoved(string? json)
    {
        _removedJson = json;
        var stored = json is null ? null : UntrustedJson.Parse(json, PlanJson.Default.DictionaryStringDateTimeOffset);
        var valid = stored?.Where(entry => JobState.NullIfImplausible(entry.Value) is not null) ?? [];
        var supplement = _supplement ?? PlanSupplement.Empty;
        Removed = valid.ExceptBy(Plan?.Keys ?? [], entry => entry.Key)
            .ToDictionary(entry => entry.Key, entry => supplement.DescribeRemoval(entry.Key, entry.Value));
    }
}
