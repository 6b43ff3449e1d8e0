using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Quorum;

public sealed class JobCommandTests
{
    [Fact]
    public async Task A_promoted_peer_can_give_commands_and_migrate()
    {
        var journal = new Journal();
        await using var peers = await PeersInProcess.StartAsync(3, "p1");
        await using var leader = await new Replica("p1", peers.Stores[0], AddJob).LeadAsync();
        await peers.Stores[0].MakeEligibleAsync(Replica.Election, "p2", default);
        await using var promoted = new Replica(
            "p2", peers.Stores[1], election => AddJob(election.AddStep(() => journal.Write("migrated"))));
        await promoted.StartAsync();

        await promoted.Node.RunJobAsync("job").WaitAsync(TimeSpan.FromMinutes(1));
        await promoted.WaitForAsync();

        await journal.UntilAsync("ran");
        Assert.Equal(1, journal.Count("migrated"));

        void AddJob(ElectionBuilder election) => election.AddJob("job", JobSchedule.Manual, () => journal.Write("ran"));
    }

    /// <summary>Restarted peers do not know what is committed in the side election until it has a leader.</summary>
    [Fact]
    public async Task A_pause_that_no_leader_has_seen_survives_a_restart_of_all_peers()
    {
        var journal = new Journal();
        await using var peers = await PeersInProcess.StartAsync(3);
        await using (var before = Create())
            await before.Node.PauseJobAsync("paused");

        await peers.RestartAsync();
        await using var after = await Create().LeadAsync();

        await after.UntilLoggedAsync("job 'paused' is paused");
        await journal.UntilAsync("other");
        Assert.Equal(0, journal.Count("paused"));

        Replica Create() => new(
            "a",
            peers.Stores[0],
            election => election
                .AddJob("paused", JobSchedule.Every(TimeSpan.FromHours(1)), () => journal.Write("paused"))
                .AddJob("other", JobSchedule.Every(TimeSpan.FromHours(1)), () => journal.Write("other")),
            options => options.LeaseDuration = TimeSpan.FromSeconds(3));
    }
}
