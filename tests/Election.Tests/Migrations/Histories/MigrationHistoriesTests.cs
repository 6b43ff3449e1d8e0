using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>Runs the migrations of two builds through random faults. See <see cref="Seeds"/> for more seeds.</summary>
[Suite(TestSuite.Slow)]
public sealed class MigrationHistoriesTests
{
    [Fact]
    public void Random_histories_of_migrations_satisfy_every_invariant() =>
        Seeds.Run(6, seed => MigrationHistory.Run(seed));

    [Fact]
    public void A_history_of_migrations_replays_identically() =>
        Seeds.Run(3, seed => Assert.Equal(MigrationHistory.Run(seed), MigrationHistory.Run(seed)));

    [Theory]
    [InlineData(355)]
    [InlineData(585)]
    [InlineData(698)]
    [InlineData(1008)]
    [InlineData(1181)]
    [InlineData(1303)]
    [InlineData(2590)]
    public void A_history_of_migrations_that_once_failed_satisfies_every_invariant(int seed) =>
        MigrationHistory.Run((ulong)seed);
}
