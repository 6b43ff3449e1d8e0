using System.Globalization;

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
    private const string PlanKey = "plan";
    private const string OriginKey = "origin";

    private string? _json;
    private string? _origin;
    private bool _isValid;

    /// <summary>The last valid plan. It is kept when the store loses it.</summary>
    public PartitionPlan? Plan { get; private set; }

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
            (Plan, _isValid) = (plan ?? Plan, plan is not null);
            HasNewerFormat = plan is null && json is not null && PlanFormat.IsNewer(json);
        }

        (_json, _origin, ReadAt) = (json, origin, sentAt);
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
}
