using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A job command holds a lease for a few requests, and subscribes only if it has to wait for it.</summary>
public sealed class CommandLeaseTests : RespServerTests
{
    [Fact]
    public async Task A_command_that_finds_its_lease_free_does_not_subscribe()
    {
        var server = await StartAsync(new ValkeyServer());
        await using var admin = await ConnectionMultiplexer.ConnectAsync($"{server.Address},allowAdmin=true");
        await using var replica = await (await CreateAsync("node-1", server)).LeadAsync();
        var before = await admin.GetDatabase().CountCallsAsync("subscribe");

        for (var command = 0; command < 20; command++)
            await replica.Node.PauseJobAsync("report", TestCancellation);

        // The host may still be subscribing for its own election.
        Assert.InRange(await admin.GetDatabase().CountCallsAsync("subscribe") - before, 0, 5);
    }

    [Fact]
    public async Task A_command_that_finds_its_lease_held_continues_when_it_is_released()
    {
        var server = await StartAsync(new ValkeyServer());
        await using var replica = await (await CreateAsync("node-1", server)).LeadAsync();
        var store = await StoreAsync(server.Address);
        var commands = JobCommands.ElectionOf(Replica.Election);
        var held = await Acquire(store, CreateCandidacy("node-2", election: commands));

        var pausing = replica.Node.PauseJobAsync("report", TestCancellation);
        await server.UntilRespondsAsync($"ZCARD election:{{{commands}}}:line", ":1");
        Assert.False(pausing.IsCompleted);
        await store.ReleaseAsync(held.Term, TestCancellation);

        await pausing.WaitAsync(WaitTimeout, TestCancellation);
        await replica.UntilLoggedAsync("paused");
    }

    private async Task<Replica> CreateAsync(string node, RespServer server) => new(
        node,
        await StoreAsync(server.Address),
        election => election.AddJob("report", JobSchedule.Every(TimeSpan.FromHours(1)), () => { }));
}
