using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Runs jobs, services and commands through random faults. See <see cref="Seeds"/> for more seeds.</summary>
[Suite(TestSuite.Slow)]
public sealed class WorkHistoriesTests
{
    [Fact]
    public void Random_histories_of_work_satisfy_every_invariant() => Seeds.Run(3, seed => WorkHistory.Run(seed));

    [Fact]
    public void Random_histories_of_cron_jobs_account_for_every_occurrence() => Seeds.Run(3, OccurrenceHistory.Run);

    [Fact]
    public void A_history_of_work_replays_identically() =>
        Seeds.Run(1, seed => Assert.Equal(WorkHistory.Run(seed), WorkHistory.Run(seed)));
}
