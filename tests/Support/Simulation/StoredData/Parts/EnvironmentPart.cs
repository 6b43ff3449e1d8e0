using AspireElection.History;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// The environment's name in the history of terms. A term without a name may have been one of Production, so a node in
/// Production yields only if it can read all of them.
/// </summary>
internal sealed class EnvironmentPart : FixturePart
{
    public override Task RecordAsync(FixtureNode leader) => leader.UntilAsync(
        "the term is recorded",
        async () => (await ReadHistoryAsync(leader)).Any(transition => transition.Term == leader.Term.Token));

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var history = await ReadHistoryAsync(standby);
        Assert.Contains(history, transition => transition.Term == recorded.Token);
        Assert.All(history, transition =>
            Assert.Equal(Environments.Development, DeploymentName.Parse(transition.Deployment)?.Environment));
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        await using var intruder = new FixtureNode("intruder", leader.Store, leader.CronTime)
        {
            EnvironmentName = Environments.Production,
        };
        // A host without migrations may start before it has read the store, and would yield only afterwards.
        intruder.Builder.AddMigrations<IHostEnvironment>((_, _) => Task.CompletedTask);
        var start = intruder.StartAsync([]);
        await leader.UntilAsync("the node in Production has decided", () =>
        {
            // That node waits for the leader's next heartbeat, which a new priority causes immediately.
            leader.Election.Priority++;
            return start.IsCompleted;
        });

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => start);
        Assert.Contains($"'{Environments.Development}'", refusal.Message);
    }

    private static Task<IReadOnlyList<Transition>> ReadHistoryAsync(FixtureNode node) =>
        Transition.ReadAllAsync(node.Election.Store, FixtureNode.ElectionName, CancellationToken.None);
}
