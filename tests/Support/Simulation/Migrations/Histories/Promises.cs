namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The names under which a history of migrations reports a violation.</summary>
internal static class Promises
{
    public const string MigrationsComeFirst = nameof(MigrationsComeFirst);
    public const string WaitsCheckTheDatabase = nameof(WaitsCheckTheDatabase);
    public const string AttemptsDoNotOverlap = nameof(AttemptsDoNotOverlap);
    public const string PassiveNodesDoNotMigrate = nameof(PassiveNodesDoNotMigrate);
    public const string VersionedStepsRunOnce = nameof(VersionedStepsRunOnce);
    public const string RunAgainRunsSteps = nameof(RunAgainRunsSteps);
    public const string EveryWaitReturns = nameof(EveryWaitReturns);
    public const string WorkResumes = nameof(WorkResumes);
    public const string ShutdownEnds = nameof(ShutdownEnds);
}
