using AspireElection.Tests.Jobs.Histories.Accounts;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Audits cron jobs whose schedules and keys change. See <see cref="Seeds"/> for more seeds.</summary>
[Suite(TestSuite.Slow)]
public sealed class AccountHistoriesTests
{
    [Fact]
    public void Random_changes_of_schedules_and_keys_pass_the_audit() => Seeds.Run(6, AccountHistory.Run);
}
