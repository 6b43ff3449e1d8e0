using AspireElection.Dashboard.Formatting;
using AspireElection.Jobs;

namespace AspireElection.Tests.Page;

/// <summary>Tests the hint for migrations whose node was killed before it could record a result.</summary>
public sealed class AbandonedMigrationTests
{
    [Fact]
    public void Migrations_that_are_running_on_a_former_member_are_explained_with_their_remedy()
    {
        var hint = HintFor("running", startedSecondsAgo: 31, members: ["old"]);

        Assert.Equal(
            "The migrations of e did not finish on new, which is no longer running, or cannot reach the store. " +
            "If its rollout was undone, run the migrations again to clear this message.",
            hint);
    }

    [Fact]
    public void A_long_migration_on_a_member_has_no_hint() =>
        Assert.Null(HintFor("running", startedSecondsAgo: 3600, members: ["old", "new"]));

    [Fact]
    public void A_migration_on_a_node_that_may_still_be_joining_has_no_hint() =>
        Assert.Null(HintFor("running", startedSecondsAgo: 29, members: ["old"]));

    [Fact]
    public void A_finished_migration_on_a_former_member_has_no_hint() =>
        Assert.Null(HintFor("done", startedSecondsAgo: 3600, members: ["old"]));

    private static string? HintFor(string state, int startedSecondsAgo, string[] members)
    {
        var migrations = new JobState
        {
            Job = "migrations",
            Schedule = "once",
            State = state,
            LastNode = "new",
            LastRun = FixedClock.Now.AddSeconds(-startedSecondsAgo),
        };
        var snapshot = Snapshots.Led("old", 1, "12:00") with
        {
            Jobs = [migrations],
            Members = [.. members.Select(Join)],
        };
        return WarningText.DescribeAbandonedMigrations(snapshot, FixedClock.Now);
    }

    private static Member Join(string node) =>
        new("e", new CandidateId(node, "1"), Role.Follower, 0, null, 0) { LastHeartbeat = FixedClock.Now };
}
