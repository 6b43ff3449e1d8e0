using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Tests.StoredData.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// The rows of two named steps in <c>election_migration_steps</c>. If a build did not recognize them, it would take the
/// database for a replacement, and repeat the steps or refuse to migrate. The first leader's build has a third step.
/// </summary>
internal sealed class StepTablePart : FixturePart
{
    private const string NewStep = "third";

    private static readonly string[] RecordedSteps = ["first", "second: é"];

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        election.Services.AddScoped(_ => ((SqlFixtureStore)node.Store).CreateConnection());
        var isChanged = node is { Id: FixtureNode.Current, IsStandby: false };
        foreach (var name in isChanged ? [.. RecordedSteps, NewStep] : RecordedSteps)
            election.AddMigrations<DbConnection>((_, _) => RunAsync(name), version: "1", name);

        Task RunAsync(string name)
        {
            node.AddRun($"database step {name}");
            return Task.CompletedTask;
        }
    }

    public override Task RecordAsync(FixtureNode leader) => leader.Election.WaitForJobAsync("migrations");

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [$"database step {NewStep}"];

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.Election.WaitForJobAsync("migrations").WaitAsync(TimeSpan.FromSeconds(20));
        await using var connection = ((SqlFixtureStore)leader.Store).CreateConnection();
        await connection.OpenAsync();
        await using var query = connection.CreateCommand();
        query.CommandText = "SELECT name FROM election_migration_steps WHERE succeeded = 1 ORDER BY number";
        await using var rows = await query.ExecuteReaderAsync();
        List<string> names = [];
        while (await rows.ReadAsync())
            names.Add(rows.GetString(0));

        Assert.Equal([.. RecordedSteps, NewStep], names);
    }
}
