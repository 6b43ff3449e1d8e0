using AspireElection.Tests.Histories;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Migrations.Tenants;

public sealed class TenantHistoryTests
{
    [Fact, Suite(TestSuite.Slow)]
    public void In_random_rollouts_no_request_or_partition_sees_an_old_schema() => Seeds.Run(3, seed =>
    {
        var world = new SimulatedWorld();
        world.RunHosts(() => new TenantHistory(world, new SeededRandom(seed)).RunAsync());
    });
}
