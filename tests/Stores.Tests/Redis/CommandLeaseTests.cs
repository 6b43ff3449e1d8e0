using System.Text;
using AspireElection.Jobs;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A job command holds a lease for a few requests, and subscribes only if it has to wait for it.</summary>
public sealed class CommandLeaseTests : RespServerTests
{
    private static readonly string s_commands = JobCommands.ElectionOf(Replica.Election);

    [Fact]
    public async Task A_command_that_finds_its_lease_free_does_not_subscribe()
    {
        var server = await StartAsync(new ValkeyServer());
        await using var admin = await ConnectionMultiplexer.ConnectAsync($"{server.Address},allowAdmin=true");
        await using var replica = await (await CreateAsync(server.Address)).LeadAsync();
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
        await using var replica = await (await CreateAsync(server.Address)).LeadAsync();
        var store = await StoreAsync(server.Address);
        var held = await Acquire(store, CreateCandidacy("node-2", election: s_commands));

        var pausing = replica.Node.PauseJobAsync("report", TestCancellation);
        await server.UntilRespondsAsync($"ZCARD election:{{{s_commands}}}:line", ":1");
        Assert.False(pausing.IsCompleted);
        await store.ReleaseAsync(held.Term, TestCancellation);

        await pausing.WaitAsync(WaitTimeout, TestCancellation);
        await replica.UntilLoggedAsync("paused");
    }

    [Fact]
    public async Task A_command_continues_if_its_lease_is_released_before_it_has_subscribed()
    {
        var server = await StartAsync(new ValkeyServer());
        var proxy = DisposeAfterTest(new TcpProxy(server.Port));
        await using var replica = await (await CreateAsync($"127.0.0.1:{proxy.Port}")).LeadAsync();
        var store = await StoreAsync(server.Address);
        var held = await Acquire(store, CreateCandidacy("node-2", election: s_commands));
        var isHolding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.ToServer.OnChunk = (_, bytes) =>
        {
            var request = Encoding.UTF8.GetString(bytes.Span);
            var subscribes = request.Contains("SUBSCRIBE", StringComparison.Ordinal);
            if (!subscribes || !request.Contains(s_commands, StringComparison.Ordinal))
                return;

            proxy.ToServer.OnChunk = null;
            proxy.ToServer.Hold();
            isHolding.SetResult();
        };

        var pausing = replica.Node.PauseJobAsync("report", TestCancellation);
        await isHolding.Task.WaitAsync(WaitTimeout, TestCancellation);
        await store.ReleaseAsync(held.Term, TestCancellation);
        proxy.ToServer.Restore();

        await pausing.WaitAsync(WaitTimeout, TestCancellation);
        await replica.UntilLoggedAsync("paused");
    }

    private async Task<Replica> CreateAsync(string address) => new(
        "node-1",
        await StoreAsync(address),
        election => election.AddJob("report", JobSchedule.Every(TimeSpan.FromHours(1)), () => { }));
}
