using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Runs <c>WorkHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongWorkHistoriesTests
{
    /// <summary>The mutants of jobs and services must fail this test.</summary>
    [Fact]
    public void The_first_histories_of_work_satisfy_every_invariant() => Seeds.Run(150, seed => WorkHistory.Run(seed));

    [Fact]
    public void Many_histories_of_cron_jobs_account_for_every_occurrence() => Seeds.Run(100, OccurrenceHistory.Run);

    /// <summary>Runs the next 900 seeds, half of them on each core.</summary>
    [Fact]
    public void Many_random_histories_of_work_satisfy_every_invariant() => Parallel.Invoke(
        () => Seeds.Run(450, seed => WorkHistory.Run(seed + 150)),
        () => Seeds.Run(450, seed => WorkHistory.Run(seed + 600)));

    [Fact]
    public void Histories_of_work_replay_identically_on_every_store() =>
        Seeds.Run(3, seed => Assert.Equal(WorkHistory.Run(seed), WorkHistory.Run(seed)));

    [Fact]
    public void A_partition_that_kills_its_process_starts_ever_more_slowly_while_the_others_run() =>
        CrashLoop.Run(seeds: 2);

    [Theory]
    [InlineData(307)]
    [InlineData(493)]
    [InlineData(555)]
    [InlineData(682)]
    [InlineData(6981)]
    [InlineData(14853)]
    public void A_history_of_work_that_once_failed_satisfies_every_invariant(int seed) => WorkHistory.Run((ulong)seed);
}
