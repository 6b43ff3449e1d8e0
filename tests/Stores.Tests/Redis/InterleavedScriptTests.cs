using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

public sealed class InterleavedScriptTests(RedisServer server) : RedisTests(server)
{
    /// <summary>
    /// A Lua prefix that lets a rival candidate acquire the lease between the acquire script's read and its write.
    /// </summary>
    private const string Rival = """
        local server = redis
        local redis = {pcall = server.pcall, call = function(command, ...)
          if command == 'SET' and select(3, ...) == 'NX' then server.call('SET', KEYS[1], '1:rival#1', 'PX', 60000) end
          return server.call(command, ...)
        end}

        """;

    [Fact]
    public async Task A_candidate_whose_SET_NX_fails_is_queued_and_changes_no_term()
    {
        var response = (string[])(await Admin.ScriptEvaluateAsync(
            Rival + RedisScript.Acquire.Text,
            RedisKeys.LeaseScriptKeys(Election),
            ["election:0:any:||", "node-1#1", 0, 60_000, 0, "", 0, "", 0]))!;

        Assert.Equal("rival#1", LeaseState.Parse(response[2..]).Holder);
        Assert.Equal(1, await WaitingAsync());
        Assert.Equal(0, await Admin.KeyExistsAsync([Key("term"), Key("fence")]));
    }
}
