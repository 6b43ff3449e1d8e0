using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>What every build of the simulated application has besides its migrations. Times are in seconds.</summary>
/// <param name="Main">How the program starts its host.</param>
/// <param name="AwaitedJob">The job for which the program waits, if it does.</param>
/// <param name="OnceJobTime">How long the job takes that runs once for each build.</param>
/// <param name="Services">The leader's services.</param>
/// <param name="Job">The leader's recurring job.</param>
/// <param name="Tenants">The job and the service of each tenant, or null if the application has none.</param>
/// <param name="ServerStopTime">How long the web server takes to finish its requests.</param>
/// <param name="HasLingeringService">Whether every replica has a <see cref="LingeringService"/>.</param>
internal sealed record ApplicationPlan(
    MainKind Main,
    string AwaitedJob,
    double OnceJobTime,
    IReadOnlyList<ServicePlan> Services,
    RunPlan Job,
    TenantPlan? Tenants,
    double ServerStopTime,
    bool HasLingeringService)
{
    public const string MigrationJob = "migrations";
    public const string OnceJob = "backfill";
    public const string RecurringJob = "report";

    /// <summary>Longer than every limit of a stop, but short enough for a history to outlast it.</summary>
    private const double HangTime = 100;

    /// <summary>The names of the leader's work that an operator can pause.</summary>
    public IEnumerable<string> PausableWork =>
        Services.Where(service => service.Kind != ServiceKind.Function).Select(service => service.Name)
            .Append(RecurringJob);

    public static ApplicationPlan Draw(SeededRandom random)
    {
        var kinds = Enumerable.Range(0, random.Next(1, 4)).Select(_ => DrawKind(random)).Distinct();
        return new ApplicationPlan(
            random.Pick(MainKind.Run, MainKind.Run, MainKind.WaitBeforeStart, MainKind.WaitAfterStart),
            random.Pick(MigrationJob, OnceJob, OnceJob),
            OnceJobTime: random.Pick(0.1, 3, 30),
            [.. kinds.Select(kind => new ServicePlan(kind, DrawCleanupTime(random)))],
            DrawRun(random),
            random.NextBool(0.4) ? new TenantPlan(DrawRun(random), DrawCleanupTime(random)) : null,
            ServerStopTime: random.Pick(0, 0.1, 3, 15),
            HasLingeringService: random.NextBool(0.15));
    }

    public override string ToString() =>
        $"{Main} ({AwaitedJob}); {OnceJob} {OnceJobTime} s; {string.Join(", ", Services)}; job {Job}; " +
        $"tenants {Tenants}; the server stops in {ServerStopTime} s" +
        (HasLingeringService ? "; a service lingers" : "");

    private static ServiceKind DrawKind(SeededRandom random) => random.Pick<ServiceKind>(Enum.GetValues<ServiceKind>());

    /// <summary>Most work stops within the drain limit, some within the shutdown timeout, and some hangs.</summary>
    private static double DrawCleanupTime(SeededRandom random) => random.Pick(0, 0, 0, 0.5, 0.5, 8, 20, HangTime);

    private static RunPlan DrawRun(SeededRandom random) =>
        new(random.Pick(0.05, 0.05, 2, 2, 8, 20, HangTime), IsCancelable: random.NextBool(0.6));
}

internal enum MainKind
{
    /// <summary><c>RunAsync</c> alone.</summary>
    Run,

    /// <summary><c>WaitForJobAsync</c>, and then <c>RunAsync</c>.</summary>
    WaitBeforeStart,

    /// <summary><c>StartAsync</c>, <c>WaitForJobAsync</c> and <c>WaitForShutdownAsync</c>.</summary>
    WaitAfterStart,

    /// <summary>A test that starts the host on a test server, as <c>WebApplicationFactory</c> does.</summary>
    IntegrationTest,
}

internal enum ServiceKind
{
    /// <summary>A <c>BackgroundService</c> that works until it is stopped.</summary>
    Loop,

    /// <summary>A loop that throws after some time.</summary>
    FailingLoop,

    /// <summary>A loop that calls <c>StopApplication</c> in a <c>finally</c> block.</summary>
    LoopThatStopsTheApplication,

    /// <summary>A loop in <see cref="ElectionOptions.WhileLeading"/>.</summary>
    Function,

    /// <summary>A <c>BackgroundService</c> that returns, and declares that it leaves nothing behind.</summary>
    Finished,

    /// <summary>A <c>BackgroundService</c> that returns, leaves a timer behind, and declares nothing.</summary>
    Subscriber,

    /// <summary>A service that ends its timer in <c>StopAsync</c>, and declares that.</summary>
    Timer,

    /// <summary>A service that never ends its timer, and declares that.</summary>
    Scheduler,
}

/// <summary>A service, and how long it keeps working after it was stopped if it is a loop.</summary>
internal sealed record ServicePlan(ServiceKind Kind, double CleanupTime)
{
    public string Name => Kind.ToString();

    public override string ToString() => $"{Kind} ({CleanupTime} s)";
}

internal sealed record RunPlan(double Duration, bool IsCancelable)
{
    public override string ToString() => $"{Duration} s{(IsCancelable ? "" : ", ignores its token")}";
}

internal sealed record TenantPlan(RunPlan Job, double CleanupTime)
{
    public static IReadOnlyList<string> Keys { get; } = ["north", "south"];

    public override string ToString() => $"job {Job}, service ({CleanupTime} s)";
}
