using AspireElection.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The successes of two named migration steps and an unnamed one.</summary>
/// <param name="isChanged">
/// Whether the first leader's build reorders the named steps, and has a new one with their version before them.
/// </param>
internal sealed class StepsPart(bool isChanged) : FixturePart
{
    private const string NewStep = "taxes";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        string[] names = isChanged && node is { Id: FixtureNode.Current, IsStandby: false }
            ? [NewStep, "stock", "prices: é"]
            : ["prices: é", "stock"];
        foreach (var name in names)
            election.AddMigrations<IHostEnvironment>((_, _) => RunAsync(name), version: "1", name);

        election.AddMigrations<IConfiguration>((_, _) => RunAsync("without a name"), version: "2");

        Task RunAsync(string name)
        {
            node.AddRun($"step {name}");
            return Task.CompletedTask;
        }
    }

    public override Task RecordAsync(FixtureNode leader) => leader.Election.WaitForJobAsync("migrations");

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => isChanged ? [$"step {NewStep}"] : [];
}
