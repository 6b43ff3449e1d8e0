using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Rules;

/// <summary>Checks the pure rules against the documentation, over up to several simulated years per seed.</summary>
public sealed class JobRulesTests
{
    [Fact]
    public void Every_run_is_due_and_every_due_run_starts_on_time()
    {
        var first = SeedVariables.Read("FIRST_SEED", 0);
        var count = SeedVariables.Read("RULE_HISTORIES", 1000);
        var reasons = new HashSet<RunReason>();

        for (var seed = first; seed < first + count; seed++)
            reasons.UnionWith(new JobLife(seed).Run());

        Assert.Equal([RunReason.Schedule, RunReason.Repeat, RunReason.Request], reasons.Order());
    }
}
