using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData;

/// <summary>Opens a fixture with the current build, and asserts that nothing is lost or repeated.</summary>
internal static class FixtureCheck
{
    private const string TickJob = "tick";

    /// <summary>The age of every fixture by the nodes' clock.</summary>
    private static readonly TimeSpan Age = FixtureNode.ShortDelay + TimeSpan.FromSeconds(5);

    public static async Task RunAsync(FixtureStore store, string release)
    {
        var fixture = await Fixture.LoadAsync(store, release);
        await store.RestoreAsync(fixture.Rows);
        await CheckRestoredAsync(store, fixture.Header);
    }

    public static async Task CheckRestoredAsync(FixtureStore store, FixtureHeader recorded)
    {
        var parts = Array.ConvertAll(recorded.Parts, FixtureParts.Create);
        var runtime = ElectionRuntime.Default with { Clock = new ShiftedClock(recorded.RecordedAt + Age) };
        await using (var standby = new FixtureNode(FixtureNode.Current, store, recorded.CronTime) { IsStandby = true })
        {
            standby.Builder.Services.AddSingleton(runtime);
            await standby.StartAsync(parts);
            await standby.WithoutLeaderAsync(async () =>
            {
                foreach (var part in parts)
                    await part.CheckStoredAsync(standby, recorded);
            });
        }

        await using var leader = new FixtureNode(FixtureNode.Current, store, recorded.CronTime);
        leader.Builder.Services.AddSingleton(runtime);
        await CheckLeaderAsync(leader, parts, recorded);
    }

    private static async Task CheckLeaderAsync(FixtureNode leader, FixturePart[] parts, FixtureHeader recorded)
    {
        leader.Builder.AddLeaderJob(TickJob, JobSchedule.Manual, (_, _) => Task.CompletedTask);
        await leader.StartAsync(parts);
        await leader.UntilAsync("the node leads", () => leader.Election.IsLeader);
        Assert.True(leader.Term.Token > recorded.Token, $"The token {leader.Term.Token} follows {recorded.Token}.");

        var pending = parts.SelectMany(part => part.GetPendingRuns(recorded)).Order(StringComparer.Ordinal).ToList();
        await leader.UntilAsync(
            $"the pending runs have started: {string.Join(", ", pending)}", () => !pending.Except(leader.Runs).Any());
        foreach (var part in parts)
            await part.CheckLeaderAsync(leader, recorded);

        // A run that is wrongly due starts with the term, whereas this one needs several round trips to the store.
        await leader.Election.RunJobAsync(TickJob);
        await leader.UntilRunsAsync(TickJob, 1);
        Assert.Equal(pending, leader.Runs.Order(StringComparer.Ordinal));

        foreach (var part in parts)
            await part.CheckNewCommandsAsync(leader);
    }
}
