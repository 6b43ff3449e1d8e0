using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Checks what must follow from the rules in every combination of facts.</summary>
public sealed class MigrationRulesTests
{
    private static readonly MigrationFacts[] All =
    [
        .. from evidence in Enum.GetValues<StepEvidence>()
           from demand in Enum.GetValues<SchemaDemand>()
           from store in Enum.GetValues<StoreFinding>()
           from database in Enum.GetValues<DatabaseFinding>()
           from flags in Enumerable.Range(0, 256)
           let facts = new MigrationFacts
           {
               Evidence = evidence,
               Demand = demand,
               Store = store,
               Database = database,
               IsPassive = (flags & 1) != 0,
               HasNodeStarted = (flags & 2) != 0,
               HasRequest = (flags & 4) != 0,
               IsSettled = (flags & 8) != 0,
               IsRecorded = (flags & 16) != 0,
               HasReadRecord = (flags & 32) != 0,
               IsNew = (flags & 64) != 0,
               IsBackingOff = (flags & 128) != 0,
           }
           where IsPossible(facts)
           select facts,
    ];

    [Fact]
    public void A_wait_returns_only_after_a_run_or_a_check_that_found_nothing_pending() => AssertAlways(
        (facts, decision) => !decision.IsVerified || facts.IsSettled || facts.Database == DatabaseFinding.UpToDate);

    [Fact]
    public void An_active_host_never_starts_on_a_database_that_shows_something_pending() => AssertAlways(
        (facts, decision) => !decision.StartsHost ||
            facts is not { IsPassive: false, IsSettled: false, Database: DatabaseFinding.Pending });

    [Fact]
    public void A_host_starts_unverified_only_if_its_build_has_migrated_before() => AssertAlways(
        (facts, decision) => !decision.StartsHost || decision.IsVerified || facts.IsPassive || facts.IsRecorded);

    [Fact]
    public void A_check_that_a_run_may_be_blocking_starts_no_host() => AssertAlways(
        (facts, decision) => !decision.StartsHost ||
            facts is not { IsPassive: false, IsSettled: false, Database: DatabaseFinding.Stalled } ||
            facts.Store is not (StoreFinding.Running or StoreFinding.Unavailable));

    [Fact]
    public void A_step_for_each_start_always_precedes_an_active_host() => AssertAlways(
        (facts, decision) =>
            !decision.StartsHost || facts is not { Evidence: StepEvidence.Run, IsPassive: false, IsSettled: false });

    [Fact]
    public void Work_starts_only_after_a_success_or_a_check_that_found_nothing_pending() => AssertAlways(
        (facts, decision) => !decision.StartsWork || facts.IsRecorded || decision.IsVerified);

    [Fact]
    public void Each_state_includes_the_weaker_ones() => AssertAlways((_, decision) =>
        (!decision.IsSettled || decision is { IsVerified: true, StartsWork: true }) &&
        (!decision.IsVerified || decision.StartsHost));

    [Fact]
    public void A_node_migrates_only_if_it_is_active_and_there_is_a_need() => AssertAlways((facts, decision) =>
        !decision.Migrates || (facts is { IsPassive: false, IsBackingOff: false } &&
            (facts.HasRequest || (facts.Demand != SchemaDemand.None && !decision.IsSettled))));

    [Fact]
    public void A_node_that_migrates_keeps_reading_the_record() =>
        AssertAlways((_, decision) => !decision.Migrates || decision.ReadsStore);

    [Fact]
    public void A_waiting_caller_never_leaves_the_node_idle() => AssertAlways((facts, decision) =>
        facts.Demand != SchemaDemand.Verification || decision.IsVerified || decision.ReadsStore ||
        decision.ChecksDatabase);

    [Fact]
    public void An_active_node_that_finds_something_pending_migrates() => AssertAlways((facts, decision) =>
        decision.Migrates || decision.IsSettled || facts is not
        {
            Demand: SchemaDemand.Verification,
            Database: DatabaseFinding.Pending,
            HasReadRecord: true,
            IsPassive: false,
            IsBackingOff: false,
        });

    [Fact]
    public void A_start_with_nothing_pending_does_not_use_the_store() => AssertAlways((facts, decision) =>
        decision is { IsVerified: true, ReadsStore: false, Migrates: false } || facts is not
        {
            Evidence: StepEvidence.Database,
            Database: DatabaseFinding.UpToDate,
            HasNodeStarted: false,
            HasRequest: false,
        });

    [Fact]
    public void A_node_that_has_settled_is_idle_until_a_request() => AssertAlways((facts, decision) =>
        !decision.IsSettled || facts.HasRequest ||
        decision is { ReadsStore: false, ChecksDatabase: false, Migrates: false });

    private static bool IsPossible(MigrationFacts facts)
    {
        var hasFinding = facts.Store > StoreFinding.Unavailable || facts.IsRecorded;
        var isConsistent = facts.HasReadRecord ? facts.Store != StoreFinding.Unknown : !hasFinding;
        return isConsistent && facts is not { IsPassive: true, HasRequest: true };
    }

    private static void AssertAlways(Func<MigrationFacts, MigrationDecision, bool> holds) =>
        Assert.Empty(All.Where(facts => !holds(facts, MigrationRules.Decide(facts))).Take(1));
}
