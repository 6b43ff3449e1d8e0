using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Queries that tests use to inspect a Redis server and its clients.</summary>
internal static class RedisInspection
{
    /// <summary>The command that the server runs when the first waiter polls the leader's connection.</summary>
    private const string PollCommand = @"pubsub\|numsub";

    /// <summary>Returns how many times the server has run a command.</summary>
    public static async Task<int> CountCallsAsync(this IRedisAsync server, string command) =>
        Regex.Matches(await server.TextAsync("INFO", "commandstats"), $"cmdstat_{command}:calls=(\\d+)")
            .Sum(m => int.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture));

    /// <summary>Waits until the response to a command contains the given text.</summary>
    public static Task UntilResponseContainsAsync(
        this IRedisAsync server, string text, string command, string argument) => Wait.UntilAsync(
        async () => (await server.TextAsync(command, argument)).Contains(text, StringComparison.Ordinal),
        $"{command} {argument} contains {text}");

    /// <summary>Waits until a paused server is blocking a request.</summary>
    public static Task UntilClientBlockedAsync(this IRedisAsync server) =>
        server.UntilResponseContainsAsync("blocked_clients:1", "INFO", "clients");

    /// <summary>Returns 1 while the dedicated connection of a term's leader is subscribed on this server.</summary>
    public static Task<long> CountLeaderSubscribersAsync(this IServer server, string election, long token)
    {
        var channel = RedisKeys.LeaderChannel($"election:0:{election}:", token);
        return server.SubscriptionSubscriberCountAsync(RedisChannel.Literal(channel));
    }

    /// <summary>
    /// Waits until the leader has subscribed on its dedicated connection and the first waiter has seen that.
    /// </summary>
    public static async Task UntilSeenConnectedAsync(this IConnectionMultiplexer admin, string election, long token)
    {
        IServer? leaderServer = null;
        await Wait.UntilAsync(
            async () => (leaderServer = await FindLeaderServerAsync()) is not null, "the leader subscribes");
        // The second poll is sent only after the response to the first has arrived.
        await leaderServer!.UntilPolledAsync(times: 2);

        async Task<IServer?> FindLeaderServerAsync()
        {
            foreach (var server in admin.GetServers())
            {
                if (await server.CountLeaderSubscribersAsync(election, token) > 0)
                    return server;
            }

            return null;
        }
    }

    /// <summary>
    /// Waits until the first waiter has polled the leader's connection the given number of additional times.
    /// </summary>
    public static async Task UntilPolledAsync(this IRedisAsync server, int times)
    {
        var before = await server.CountCallsAsync(PollCommand);
        await Wait.UntilAsync(
            async () => await server.CountCallsAsync(PollCommand) >= before + times, "the first waiter polls");
    }

    /// <summary>Runs a command and returns its response as text.</summary>
    public static async Task<string> TextAsync(this IRedisAsync server, string command, params object[] arguments) =>
        (string)(await (server is IServer one
            ? one.ExecuteAsync(command, arguments)
            : ((IDatabaseAsync)server).ExecuteAsync(command, arguments)))!;
}
