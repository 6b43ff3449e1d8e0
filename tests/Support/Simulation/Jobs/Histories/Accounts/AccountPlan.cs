using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Audit;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

internal enum Density
{
    Daily,
    Dense,

    /// <summary>Dense until an edit makes the job daily.</summary>
    DenseThenDaily,

    /// <summary>Every minute, with an outage after which enough runs fail to fill the owed ranges.</summary>
    CatchUp,
}

internal enum Step
{
    EditTime,
    EditZone,
    ToggleOption,
    ToggleEnabled,
    TogglePause,
    TogglePartner,
    Import,
    Restart,
    Outage,
    StoreOutage,
    Operate,
    RunNow,

    // The other steps need a key source.
    ToggleSource,
    AddKey,
    EndOrRenewKey,
    MoveBegins,
    RemoveOrReturnKey,
    MoveKey,
    ToggleKeyPause,
    ToggleUnknownZone,
}

/// <summary>
/// What a seed draws before its history starts. Each has only some kinds of steps, so that those few interact often.
/// </summary>
internal sealed class AccountPlan
{
    private readonly SeededRandom _random;
    private readonly string _days;

    public AccountPlan(ulong seed)
    {
        _random = new SeededRandom(seed).Fork(700);
        IsPartitioned = seed % 3 != 0;
        Density = seed % 20 == 19
            ? Density.CatchUp
            : _random.Pick(Density.Daily, Density.Daily, Density.Daily, Density.Dense, Density.DenseThenDaily);
        _days = _random.Pick("*", "*", "*", "MON-SAT");
        // Daylight saving time begins or ends two days later, in America or in Europe.
        var (month, day) = _random.Pick((3, 6), (3, 27), (10, 23), (10, 30));
        Start = new DateTimeOffset(2026, month, day, 0, 0, 0, TimeSpan.Zero).AddSeconds(_random.Next(86_400));
        Replicas = _random.Pick(1, 1, 2, 2, 3);
        var share = _random.Pick(0.2, 0.3, 0.6);
        var possible = Enum.GetValues<Step>().Where(IsPossible).ToList();
        while (Steps.Count < 2)
            Steps = possible.FindAll(_ => _random.NextBool(share));
    }

    public bool IsPartitioned { get; }

    public Density Density { get; }

    public DateTimeOffset Start { get; }

    public int Replicas { get; }

    public List<Step> Steps { get; } = [];

    /// <summary>The unit of the history's waits and of the changes to a key's times.</summary>
    public TimeSpan Scale => TimeSpan.FromHours(Density switch
    {
        Density.Daily => 24,
        Density.DenseThenDaily => 8,
        Density.Dense => 3,
        _ => 0.5,
    });

    /// <summary>Any two of these zones differ by less than 24 hours.</summary>
    public string DrawZone() => _random.Pick(
        "UTC", TimeZones.Berlin, TimeZones.NewYork, TimeZones.Tokyo, "Asia/Kolkata", "America/Los_Angeles",
        "Pacific/Auckland");

    /// <summary>No dense expression shares a minute with a daily one, so each run belongs to one kind.</summary>
    public string DrawExpression(bool isDaily) => (isDaily, Density) switch
    {
        (true, _) => $"{_random.Pick(0, 30, 55)} {_random.Pick(0, 1, 2, 2, 3, 12, 22, 23)} * * {_days}",
        (_, Density.CatchUp) => "* * * * *",
        _ => _random.Pick("7 * * * *", "22 * * * *", "7,37 * * * *", "7-59/20 * * * *"),
    };

    public JobBuild DrawFirstBuild() => new(
        new AuditedSchedule(DrawExpression(Density == Density.Daily), _random.NextBool(0.4) ? "UTC" : DrawZone()),
        Owes: !Steps.Contains(Step.ToggleOption) || _random.NextBool(0.7));

    public override string ToString() =>
        $"{(IsPartitioned ? "partitioned" : "leader")} job, {Density}, steps: {string.Join(' ', Steps)}";

    private bool IsPossible(Step step) =>
        (IsPartitioned || step < Step.ToggleSource) &&
        // Runs that fail five times may overflow the owed ranges.
        !(Density == Density.CatchUp && step == Step.TogglePartner);
}
