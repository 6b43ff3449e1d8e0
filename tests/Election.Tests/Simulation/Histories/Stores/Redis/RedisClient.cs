using System.Reflection;
using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A fake of StackExchange.Redis over a simulated connection, with requests, subscriptions and connection events.
/// </summary>
internal sealed class RedisClient
{
    private static readonly RedisScript[] s_scripts =
    [
        RedisScript.Acquire, RedisScript.Renew, RedisScript.Release, RedisScript.Withdraw, RedisScript.Look, RedisScript.Heartbeat, RedisScript.Leave, RedisScript.Write,
    ];

    private static readonly string[] s_names = ["acquire", "renew", "release", "withdraw", "poll", "heartbeat", "leave", "write"];

    private readonly SimulatedRedis _server;
    private readonly IDatabase _database;
    private readonly ISubscriber _subscriber;
    private readonly List<(string Channel, Action<RedisChannel, RedisValue> Heard)> _listeners = [];
    private EventHandler<ConnectionFailedEventArgs>? _failed;
    private EventHandler<ConnectionFailedEventArgs>? _restored;
    private TaskCompletionSource<RedisResult>? _renewal;

    public RedisClient(SimulatedRedis server, Connection connection)
    {
        (_server, Connection) = (server, connection);
        Multiplexer = Answered.By<IConnectionMultiplexer>(OfMultiplexer);
        _database = Answered.By<IDatabase>(OfDatabase);
        _subscriber = Answered.By<ISubscriber>(OfSubscriber);
        connection.Broke += () => _failed?.Invoke(this, null!);
        connection.CameBack += () =>
        {
            // StackExchange.Redis resubscribes automatically.
            foreach (var name in Subscriptions.Wanted)
                _ = ForgetAboutAsync(connection.AskAsync("subscribe", Subscriptions.Listen(name)));
            _restored?.Invoke(this, null!);
        };
    }

    public IConnectionMultiplexer Multiplexer { get; }

    public Connection Connection { get; }

    public Subscriptions Subscriptions { get; } = new();

    public void Hear(string channel, string message)
    {
        foreach (var (_, heard) in _listeners.Where(l => l.Channel == channel).ToArray())
            heard(RedisChannel.Literal(channel), message);
    }

    private object? OfMultiplexer(string method, object?[] with)
    {
        switch (method)
        {
            case "add_ConnectionFailed":
                _failed += (EventHandler<ConnectionFailedEventArgs>)with[0]!;
                return null;
            case "add_ConnectionRestored":
                _restored += (EventHandler<ConnectionFailedEventArgs>)with[0]!;
                return null;
            default:
                return method switch
                {
                    "GetDatabase" => _database,
                    "GetSubscriber" => _subscriber,
                    "GetServers" => Array.Empty<IServer>(),
                    "GetEndPoints" => Array.Empty<System.Net.EndPoint>(),
                    "get_IsConnected" => Connection.IsUp,
                    "get_Configuration" => string.Empty,
                    _ => throw new NotSupportedException(method),
                };
        }
    }

    private object? OfDatabase(string method, object?[] with) => method switch
    {
        "get_Database" => 0,
        "ScriptEvaluateAsync" => EvaluateAsync((byte[])with[0]!, (RedisKey[])with[1]!, (RedisValue[])with[2]!),
        "HashGetAllAsync" => ReadAsync((RedisKey)with[0]!),
        _ => throw new NotSupportedException(method),
    };

    private object? OfSubscriber(string method, object?[] with)
    {
        var channel = ((RedisChannel)with[0]!).ToString();
        var heard = (Action<RedisChannel, RedisValue>)with[1]!;
        if (method == "SubscribeAsync")
        {
            _listeners.Add((channel, heard));
            return AskAsync("subscribe", Subscriptions.Want(channel));
        }

        return _listeners.Remove((channel, heard)) && Subscriptions.Drop(channel) is { } drop ? AskAsync("unsubscribe", drop) : Task.CompletedTask;
    }

    private Task<RedisResult> EvaluateAsync(byte[] hash, RedisKey[] keys, RedisValue[] values)
    {
        var script = Array.FindIndex(s_scripts, s => s.Hash == hash);
        string[] names = [.. keys.Select(k => (string)k!)];
        string[] arguments = [.. values.Select(v => (string)v!)];
        var answer = AskAsync(s_names[script], () => Result(_server.Run(s_scripts[script], names, arguments)));
        return Connection.Mistake == WorldMistake.ReplyOfAnEarlierRequest && s_scripts[script] == RedisScript.Renew ? AnyRenewalAsync(answer) : answer;
    }

    private async Task<HashEntry[]> ReadAsync(RedisKey key)
    {
        var fields = (object[])(await AskAsync("read", () => _server.Do("HGETALL", key!)))!;
        return [.. fields.Cast<string>().Chunk(2).Select(f => new HashEntry(f[0], f[1]))];
    }

    private async Task<T> AskAsync<T>(string what, Func<T> atServer)
    {
        try
        {
            return await Connection.AskAsync(what, atServer);
        }
        catch (StoreUnavailableException lost)
        {
            throw new RedisException(lost.Message, lost);
        }
    }

    /// <summary>
    /// Implements the mutant that treats the first reply to arrive as the reply to the latest renewal.
    /// </summary>
    private async Task<RedisResult> AnyRenewalAsync(Task<RedisResult> answer)
    {
        var newest = _renewal = new TaskCompletionSource<RedisResult>();
        _ = PassOnAsync();
        return await newest.Task;

        async Task PassOnAsync()
        {
            try
            {
                var result = await answer;
                _renewal.TrySetResult(result);
            }
            catch (RedisException lost)
            {
                newest.TrySetException(lost);
            }
        }
    }

    private static async Task ForgetAboutAsync(Task asked)
    {
        try
        {
            await asked;
        }
        catch (StoreUnavailableException)
        {
            // The subscription ended with its connection, and the next connection subscribes again.
        }
    }

    private static RedisResult Result(object? answer) => answer switch
    {
        long number => RedisResult.Create((RedisValue)number),
        object?[] list => RedisResult.Create(list.Select(Result).ToArray()),
        _ => RedisResult.Create((RedisValue)(string?)answer),
    };

    /// <summary>
    /// Implements a large client interface by dispatching on the method name, because the store uses few of its
    /// members.
    /// </summary>
    internal class Answered : DispatchProxy
    {
        private Func<string, object?[], object?> _answer = null!;

        public static T By<T>(Func<string, object?[], object?> answer)
            where T : class
        {
            var proxy = Create<T, Answered>();
            ((Answered)(object)proxy)._answer = answer;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer(targetMethod!.Name, args!);
    }
}
