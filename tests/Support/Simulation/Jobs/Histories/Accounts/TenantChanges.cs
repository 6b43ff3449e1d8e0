using AspireElection.Partitions;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Audit;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

/// <summary>Changes the rows that the key source returns.</summary>
internal sealed class TenantChanges(List<PartitionKey> rows, AccountPlan plan, AuditTrail trail, SeededRandom random)
{
    private const int MaxTenants = 5;
    private const string UnknownZone = "Mars/Olympus";

    private readonly List<PartitionKey> _removed = [];

    public void AddFirst()
    {
        Add(begins: null);
        Add(trail.Now);
    }

    public void Apply(Step step)
    {
        switch (step)
        {
            case Step.AddKey when rows.Count + _removed.Count < MaxTenants:
                Add(random.NextBool(0.2) ? null : DrawTime());
                break;
            case Step.RemoveOrReturnKey when _removed.Count > 0 && (rows.Count == 1 || random.NextBool(0.6)):
                rows.Add(_removed[0]);
                _removed.RemoveAt(0);
                break;
            case Step.RemoveOrReturnKey:
                _removed.Add(rows[random.Next(rows.Count)]);
                rows.Remove(_removed[^1]);
                break;
            default:
                var index = random.Next(rows.Count);
                rows[index] = Change(rows[index], step);
                break;
        }
    }

    /// <summary>Ends all pauses, and corrects the unknown zones.</summary>
    public void ReleaseAll()
    {
        for (var index = 0; index < rows.Count; index++)
        {
            var row = rows[index];
            rows[index] = row with { IsPaused = false, TimeZone = row.TimeZone == UnknownZone ? null : row.TimeZone };
        }
    }

    private void Add(DateTimeOffset? begins)
    {
        var zone = plan.Steps.Contains(Step.MoveKey) && random.NextBool(0.7) ? plan.DrawZone() : null;
        rows.Add(new($"tenant-{rows.Count + _removed.Count}", begins) { TimeZone = zone });
    }

    private PartitionKey Change(PartitionKey row, Step step) => step switch
    {
        Step.EndOrRenewKey when row.Ends is not null && random.NextBool(0.7) =>
            row with { Ends = random.NextBool(0.5) ? null : Period.Later(row.Ends.Value, trail.Now) + plan.Scale },
        Step.EndOrRenewKey => row with { Ends = Period.Later(DrawTime(), row.Begins ?? Period.Always) },
        Step.MoveBegins => row with { Begins = Period.Earlier(DrawTime(), row.Ends ?? Period.Never) },
        Step.MoveKey => row with { TimeZone = random.NextBool(0.15) ? null : plan.DrawZone() },
        Step.ToggleKeyPause => row with { IsPaused = !row.IsPaused },
        Step.ToggleUnknownZone => row with { TimeZone = row.TimeZone == UnknownZone ? plan.DrawZone() : UnknownZone },
        _ => row,
    };

    private DateTimeOffset DrawTime() => trail.Now + (plan.Scale * random.Pick(0, 1, 1, 1) * random.Between(-2.5, 0.7));
}
