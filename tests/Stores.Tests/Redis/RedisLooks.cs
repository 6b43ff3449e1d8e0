using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>What tests ask a Redis about its clients.</summary>
internal static class RedisLooks
{
    /// <summary>What the server runs when the first in line looks for the leader's connection.</summary>
    private const string Look = @"pubsub\|numsub";

    /// <summary>How often a command was sent.</summary>
    public static async Task<int> CallsAsync(this IRedisAsync server, string command) =>
        Regex.Matches(await server.TextAsync("INFO", "commandstats"), $"cmdstat_{command}:calls=(\\d+)")
            .Sum(m => int.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture));

    /// <summary>Until the answer to a command has this text in it.</summary>
    public static Task UntilSaysAsync(this IRedisAsync server, string text, string command, string argument) => Wait.UntilAsync(
        async () => (await server.TextAsync(command, argument)).Contains(text, StringComparison.Ordinal), $"{command} {argument} says {text}");

    /// <summary>Until a paused server has a request that it does not serve.</summary>
    public static Task UntilHeldBackAsync(this IRedisAsync server) => server.UntilSaysAsync("blocked_clients:1", "INFO", "clients");

    /// <summary>Until the leader listens on its own connection, and the first in line has seen that.</summary>
    public static async Task UntilSeenConnectedAsync(this IConnectionMultiplexer admin, string election, long token)
    {
        var leads = RedisChannel.Literal(RedisKeys.Leads($"election:0:{election}:", token));
        IServer? listenedTo = null;
        await Wait.UntilAsync(async () => (listenedTo = await ListenedToAsync()) is not null, "the leader listens");
        // The second look is sent when the first has been answered.
        await listenedTo!.UntilLookedAsync(times: 2);

        async Task<IServer?> ListenedToAsync()
        {
            foreach (var server in admin.GetServers())
            {
                if (await server.SubscriptionSubscriberCountAsync(leads) > 0)
                    return server;
            }

            return null;
        }
    }

    /// <summary>Until the first in line has looked for the leader's connection so often from now on.</summary>
    public static async Task UntilLookedAsync(this IRedisAsync server, int times)
    {
        var before = await server.CallsAsync(Look);
        await Wait.UntilAsync(async () => await server.CallsAsync(Look) >= before + times, "the first in line looks");
    }

    /// <summary>The answer to a command, as text.</summary>
    public static async Task<string> TextAsync(this IRedisAsync server, string command, params object[] arguments) => (string)(await (server is IServer one
        ? one.ExecuteAsync(command, arguments)
        : ((IDatabaseAsync)server).ExecuteAsync(command, arguments)))!;
}
