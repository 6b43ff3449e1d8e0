using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Runs jobs, services and commands through random faults. See <see cref="Seeds"/> for more seeds.</summary>
public sealed class WorkHistoriesTests
{
    [Fact]
    public void Random_histories_of_work_satisfy_every_invariant() => Seeds.Run(6, seed => WorkHistory.Run(seed));

    [Theory]
    [InlineData(307)]
    [InlineData(493)]
    [InlineData(555)]
    [InlineData(6981)]
    [InlineData(14853)]
    public void A_history_of_work_that_once_failed_satisfies_every_invariant(int seed) => WorkHistory.Run((ulong)seed);

    [Fact]
    public void A_history_of_work_replays_identically() =>
        Seeds.Run(3, seed => Assert.Equal(WorkHistory.Run(seed), WorkHistory.Run(seed)));

    [Fact]
    public void On_Redis_a_partition_that_kills_its_process_starts_ever_more_slowly() => CrashLoop.Run(seeds: 1);
}
