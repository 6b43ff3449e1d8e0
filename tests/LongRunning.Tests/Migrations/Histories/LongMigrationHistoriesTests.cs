using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>Runs <c>MigrationHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongMigrationHistoriesTests
{
    [Fact]
    public void Many_random_histories_of_migrations_satisfy_every_invariant() =>
        Parallel.Invoke(() => RunHalf(parity: 0), () => RunHalf(parity: 1));

    [Fact]
    public void Many_histories_of_migrations_replay_identically() =>
        Seeds.Run(60, seed => Assert.Equal(MigrationHistory.Run(seed), MigrationHistory.Run(seed)));

    private static void RunHalf(ulong parity) => Seeds.Run(3000, seed =>
    {
        if (seed % 2 == parity)
            MigrationHistory.Run(seed);
    });
}
