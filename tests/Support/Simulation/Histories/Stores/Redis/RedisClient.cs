using System.Reflection;
using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A fake of StackExchange.Redis over a simulated connection, with requests, subscriptions and connection events.
/// </summary>
internal sealed class RedisClient
{
    private static readonly RedisScript[] s_scripts =
    [
        RedisScript.Acquire, RedisScript.Renew, RedisScript.Release, RedisScript.Withdraw, RedisScript.ReadState,
        RedisScript.Heartbeat, RedisScript.Leave, RedisScript.Write, RedisScript.RemoveStale,
    ];

    private static readonly string[] s_names =
        ["acquire", "renew", "release", "withdraw", "poll", "heartbeat", "leave", "write", "remove stale members"];

    private readonly SimulatedRedis _server;
    private readonly IDatabase _database;
    private readonly ISubscriber _subscriber;
    private readonly List<(string Channel, Action<RedisChannel, RedisValue> Handler)> _listeners = [];
    private EventHandler<ConnectionFailedEventArgs>? _failed;
    private EventHandler<ConnectionFailedEventArgs>? _restored;
    private TaskCompletionSource<RedisResult>? _renewal;

    public RedisClient(SimulatedRedis server, Connection connection)
    {
        (_server, Connection) = (server, connection);
        Multiplexer = MethodProxy.For<IConnectionMultiplexer>(InvokeMultiplexer);
        _database = MethodProxy.For<IDatabase>(InvokeDatabase);
        _subscriber = MethodProxy.For<ISubscriber>(InvokeSubscriber);
        connection.Disconnected += () => _failed?.Invoke(this, null!);
        connection.Reconnected += () =>
        {
            // StackExchange.Redis resubscribes automatically.
            foreach (var name in Subscriptions.Requested)
                _ = IgnoreFailureAsync(connection.RequestAsync("subscribe", Subscriptions.CreateSubscribeAction(name)));
            _restored?.Invoke(this, null!);
        };
    }

    public IConnectionMultiplexer Multiplexer { get; }

    public Connection Connection { get; }

    public Subscriptions Subscriptions { get; } = new();

    public void OnMessage(string channel, string message)
    {
        foreach (var (_, handler) in _listeners.Where(l => l.Channel == channel).ToArray())
            handler(RedisChannel.Literal(channel), message);
    }

    private object? InvokeMultiplexer(string method, object?[] args)
    {
        switch (method)
        {
            case "add_ConnectionFailed":
                _failed += (EventHandler<ConnectionFailedEventArgs>)args[0]!;
                return null;
            case "add_ConnectionRestored":
                _restored += (EventHandler<ConnectionFailedEventArgs>)args[0]!;
                return null;
            case "remove_ConnectionFailed":
                _failed -= (EventHandler<ConnectionFailedEventArgs>)args[0]!;
                return null;
            case "remove_ConnectionRestored":
                _restored -= (EventHandler<ConnectionFailedEventArgs>)args[0]!;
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

    private object? InvokeDatabase(string method, object?[] args) => method switch
    {
        "get_Database" => 0,
        "get_Multiplexer" => Multiplexer,
        "ScriptEvaluateAsync" => EvaluateAsync((byte[])args[0]!, (RedisKey[])args[1]!, (RedisValue[])args[2]!),
        "HashGetAllAsync" => ReadAsync((RedisKey)args[0]!),
        "ExecuteAsync" => ExecuteAsync((string)args[0]!, (object[])args[1]!),
        _ => throw new NotSupportedException(method),
    };

    private object? InvokeSubscriber(string method, object?[] args)
    {
        var channel = ((RedisChannel)args[0]!).ToString();
        var handler = (Action<RedisChannel, RedisValue>)args[1]!;
        if (method == "SubscribeAsync")
        {
            _listeners.Add((channel, handler));
            return RequestAsync("subscribe", Subscriptions.Subscribe(channel));
        }

        return _listeners.Remove((channel, handler)) && Subscriptions.Unsubscribe(channel) is { } drop
            ? RequestAsync("unsubscribe", drop)
            : Task.CompletedTask;
    }

    private Task<RedisResult> EvaluateAsync(byte[] hash, RedisKey[] keys, RedisValue[] values)
    {
        var script = Array.FindIndex(s_scripts, s => s.Hash == hash);
        string[] names = [.. keys.Select(k => (string)k!)];
        string[] arguments = [.. values.Select(v => (string)v!)];
        var response = RequestAsync(s_names[script], () => Result(_server.Run(s_scripts[script], names, arguments)));
        return Connection.Mutant == WorldMutant.ReplyOfAnEarlierRequest && s_scripts[script] == RedisScript.Renew
            ? MismatchRenewalReplyAsync(response)
            : response;
    }

    private async Task<HashEntry[]> ReadAsync(RedisKey key)
    {
        var fields = (object[])(await RequestAsync("read", () => _server.Execute("HGETALL", key!)))!;
        return [.. fields.Cast<string>().Chunk(2).Select(f => new HashEntry(f[0], f[1]))];
    }

    private Task<RedisResult> ExecuteAsync(string command, object[] arguments) => RequestAsync(
        "read", () => Result(_server.Execute(command, [.. arguments.Select(argument => $"{argument}")])));

    private async Task<T> RequestAsync<T>(string operation, Func<T> atServer)
    {
        try
        {
            return await Connection.RequestAsync(operation, atServer);
        }
        catch (StoreUnavailableException lost)
        {
            throw new RedisException(lost.Message, lost);
        }
    }

    /// <summary>
    /// Implements the mutant that treats the first reply to arrive as the reply to the latest renewal.
    /// </summary>
    private async Task<RedisResult> MismatchRenewalReplyAsync(Task<RedisResult> response)
    {
        var newest = _renewal = new TaskCompletionSource<RedisResult>();
        _ = ForwardAsync();
        return await newest.Task;

        async Task ForwardAsync()
        {
            try
            {
                var result = await response;
                _renewal.TrySetResult(result);
            }
            catch (RedisException lost)
            {
                newest.TrySetException(lost);
            }
        }
    }

    private static async Task IgnoreFailureAsync(Task request)
    {
        try
        {
            await request;
        }
        catch (StoreUnavailableException)
        {
            // The subscription ended with its connection, and the next connection subscribes again.
        }
    }

    private static RedisResult Result(object? response) => response switch
    {
        long number => RedisResult.Create((RedisValue)number),
        object?[] list => RedisResult.Create(list.Select(Result).ToArray()),
        _ => RedisResult.Create((RedisValue)(string?)response),
    };

    /// <summary>
    /// Implements a large client interface by dispatching on the method name, because the store uses few of its
    /// members.
    /// </summary>
    internal class MethodProxy : DispatchProxy
    {
        private Func<string, object?[], object?> _handler = null!;

        public static T For<T>(Func<string, object?[], object?> handler)
            where T : class
        {
            var proxy = Create<T, MethodProxy>();
            ((MethodProxy)(object)proxy)._handler = handler;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            _handler(targetMethod!.Name, args!);
    }
}
