namespace AspireElection.Tests.Jobs.Rules;

/// <summary>Runs <c>JobRulesTests</c> with more seeds.</summary>
[Suite(TestSuite.Histories)]
public sealed class LongJobRulesTests
{
    [Fact]
    public void Every_run_is_due_and_every_due_run_starts_on_time() => JobLives.Check(seeds: 1000);
}
