using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests Valkey and Garnet. The conformance suite also runs on both servers.
/// </summary>
public sealed class CompatibleServerTests : RespServerTests
{
    [Fact]
    public async Task Valkey_elects_one_leader_and_hands_over() =>
        await ElectAndHandOverAsync(await StartAsync(new ValkeyServer()));

    [Fact]
    public async Task Garnet_elects_with_atomic_scripts_and_is_refused_after_a_restart_without_them()
    {
        var garnet = await StartAsync(new GarnetServer());
        var store = await ElectAndHandOverAsync(garnet);

        await garnet.DisposeAsync();
        garnet.Flags = "--lua";
        await garnet.StartAsync();

        const string Reason = "does not run scripts atomically";
        await Until(async () => (await AcquireErrorAsync(store)).Contains(Reason, StringComparison.Ordinal), Reason);
        Assert.EndsWith(GarnetServer.Atomic, await AcquireErrorAsync(store), StringComparison.Ordinal);
        Assert.StartsWith(":0", await garnet.SendAsync($"EXISTS {Key("seat")}"), StringComparison.Ordinal);
    }

    /// <summary>Each check of the scripts occupies a server thread, and the server starts with one per core.</summary>
    [Fact]
    public async Task Many_nodes_that_start_together_all_pass_the_check_of_Garnet()
    {
        var garnet = await StartAsync(new GarnetServer());
        await ElectAndHandOverAsync(garnet);
        List<IElectionStore> stores = [];
        while (stores.Count < 6)
            stores.Add(await StoreAsync(garnet.Address));

        await Task.WhenAll(stores.Select(async (store, node) =>
        {
            var grant = await Acquire(store, CreateCandidacy($"node-{node}", election: "together"));
            await store.ReleaseAsync(grant.Term, TestCancellation);
        }));
    }

    [Fact]
    public async Task Garnet_without_Lua_is_refused_with_the_flags_that_it_needs()
    {
        var garnet = await StartAsync(new GarnetServer { Flags = "" });

        var error = await AcquireErrorAsync(await StoreAsync(garnet.Address));

        Assert.Contains("Lua scripting support disabled", error, StringComparison.Ordinal);
        Assert.EndsWith(GarnetServer.Atomic, error, StringComparison.Ordinal);
    }

    private async Task<string> AcquireErrorAsync(IElectionStore store) =>
        (await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-3")))).Message;

    private async Task<IElectionStore> ElectAndHandOverAsync(RespServer server)
    {
        var store = await StoreAsync(server.Address);
        // Garnet compiles itself during its first script, which can outlast a request's timeout on busy cores.
        var first = await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"), "did not respond");
        var waiting = Campaign(await StoreAsync(server.Address), CreateCandidacy("node-2"));
        await UntilQueuedAsync(server);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(first.Term, LongLease, TestCancellation));
        Assert.False(waiting.IsCompleted);

        await store.ReleaseAsync(first.Term, TestCancellation);

        Assert.True((await waiting.WaitAsync(WaitTimeout)).Term.Token > first.Term.Token);
        await Assert.ThrowsAsync<StaleTermException>(() =>
            store.WriteAsync(first.Term, "k", "v", TestCancellation).AsTask());
        return store;
    }
}
