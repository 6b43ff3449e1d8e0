using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

public sealed class UnixSocketTests : RespServerTests
{
    [Fact]
    public async Task A_leader_on_a_Unix_socket_opens_its_dedicated_connection_and_steps_down_when_that_closes()
    {
        var redis = await StartAsync(new SocketServer());
        var options = new ElectionOptions { LeaseDuration = TimeSpan.FromMinutes(1), FailoverOnDisconnect = true };
        await using var node = new Candidate(Election, await StoreAsync($"!{redis.SocketPath}"), options);
        var leadership = await node.UntilLeadingAsync().WaitAsync(WaitTimeout);

        // The client names its own connections.
        await redis.UntilRespondsAsync("CLIENT LIST TYPE pubsub", " name= ");
        await redis.SendAsync("CLIENT KILL TYPE pubsub");

        await Until(() => leadership.EndedBecause == LossReason.Lost, "the disconnected leader steps down");
    }

    private sealed class SocketServer : RespServer
    {
        public string SocketPath { get; private set; } = "";

        protected override string[] Command(string folder)
        {
            SocketPath = Path.Combine(folder, "redis.sock");
            var executable = Find("redis", "redis-server");
            return [executable, "--bind", "127.0.0.1", "--port", $"{Port}", "--unixsocket", SocketPath];
        }
    }
}
