using System.Runtime.CompilerServices;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Names a class whose tests detect mutants. <c>MutantSourceTests</c> checks that the quick ones exist.
/// </summary>
internal sealed record TestClass(string Project, string FullName)
{
    public static readonly TestClass BusyLeaderTests = Quick("Hosting");
    public static readonly TestClass ServiceRestartTests = Quick("Hosting");
    public static readonly TestClass ServiceTokenTests = Quick("Hosting");
    public static readonly TestClass JobCommandTests = Quick("Jobs");
    public static readonly TestClass PauseOrderTests = Quick("Jobs");
    public static readonly TestClass MoveTests = Quick("Partitions.Histories");
    public static readonly TestClass ReportedFailureTests = Quick("Partitions.Histories");
    public static readonly TestClass PartitionRequestTests = Quick("Partitions");
    public static readonly TestClass AbandonedTermTests = Quick("Quorum.Protocol");
    public static readonly TestClass CampaignOrderTests = Quick("Quorum.Protocol");
    public static readonly TestClass EligibilityTests = Quick("Quorum.Protocol");
    public static readonly TestClass LeaseTests = Quick("Quorum.Protocol");
    public static readonly TestClass LogTests = Quick("Quorum.Protocol");
    public static readonly TestClass ReleaseNotificationTests = Quick("Quorum.Protocol");
    public static readonly TestClass TransferTests = Quick("Quorum.Protocol");
    public static readonly TestClass VoteTests = Quick("Quorum.Protocol");
    public static readonly TestClass RecordLeaseTests = Quick("Records");
    public static readonly TestClass RecordLedgerTests = Quick("Records");
    public static readonly TestClass RecordQueueTests = Quick("Records");
    public static readonly TestClass RecordRequestTests = Quick("Records");
    public static readonly TestClass SeparateEntryTests = Quick("Records");
    public static readonly TestClass LongWorkHistoriesTests = Long("Jobs.Histories");
    public static readonly TestClass LongJobRulesTests = Long("Jobs.Rules");
    public static readonly TestClass LongExhaustiveRulesTests = Long("Jobs.Rules.Exhaustive");

    private static TestClass Quick(string feature, [CallerMemberName] string name = "") =>
        new("Election.Tests", $"AspireElection.Tests.{feature}.{name}");

    private static TestClass Long(string feature, [CallerMemberName] string name = "") =>
        new("LongRunning.Tests", $"AspireElection.Tests.{feature}.{name}");
}
