using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Rules;

/// <summary>Runs a <see cref="JobLife"/> for consecutive seeds. <c>RULE_HISTORIES</c> sets their number.</summary>
internal static class JobLives
{
    public static void Check(ulong seeds)
    {
        var first = SeedVariables.Read("FIRST_SEED", 0);
        var count = SeedVariables.Read("RULE_HISTORIES", seeds);
        var reasons = new HashSet<RunReason>();

        for (var seed = first; seed < first + count; seed++)
            reasons.UnionWith(new JobLife(seed).Run());

        // A replay of a few seeds need not contain every kind of run.
        if (count >= seeds)
            Assert.Equal([RunReason.Schedule, RunReason.Repeat, RunReason.Request], reasons.Order());
    }
}
