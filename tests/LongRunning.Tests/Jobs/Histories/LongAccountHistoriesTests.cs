using AspireElection.Tests.Jobs.Histories.Accounts;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Runs <c>AccountHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongAccountHistoriesTests
{
    /// <summary>Runs the even seeds on one core, and the odd ones on the other.</summary>
    [Fact]
    public void Many_random_changes_of_schedules_and_keys_pass_the_audit() =>
        Parallel.For(0, 2, core => Seeds.Run(500, seed =>
        {
            if (seed % 2 == (ulong)core)
                AccountHistory.Run(seed);
        }));
}
