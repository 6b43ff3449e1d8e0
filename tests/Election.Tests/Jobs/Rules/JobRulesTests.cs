namespace AspireElection.Tests.Jobs.Rules;

/// <summary>Checks the pure rules against the documentation, over up to several simulated years per seed.</summary>
public sealed class JobRulesTests
{
    [Fact]
    public void Every_run_is_due_and_every_due_run_starts_on_time() => JobLives.Check(seeds: 100);
}
