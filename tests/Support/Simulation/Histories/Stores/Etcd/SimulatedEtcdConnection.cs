using AspireElection.Stores.Etcd;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;

namespace AspireElection.Tests.Histories;

/// <summary>Implements the gRPC calls of the etcd store over a simulated connection.</summary>
internal sealed class SimulatedEtcdConnection : EtcdConnection
{
    private readonly SimulatedEtcd _server;
    private readonly Connection _connection;
    private readonly Calls _calls;

    public SimulatedEtcdConnection(SimulatedEtcd server, Connection connection)
        : this(server, connection, new Calls(server, connection))
    {
    }

    private SimulatedEtcdConnection(SimulatedEtcd server, Connection connection, Calls calls)
        : base(0, calls)
    {
        (_server, _connection, _calls) = (server, connection, calls);
        connection.Disconnected += calls.EndWatches;
    }

    public override async Task<DateTimeOffset?> GetTimeAsync(TimeSpan timeout, TimeProvider clock)
    {
        try
        {
            return await _connection.RequestAsync("time", () =>
                DateTimeOffset.FromUnixTimeSeconds(_server.UtcNow.ToUnixTimeSeconds()))
                .WaitAsync(timeout, clock);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or TimeoutException)
        {
            _server.History.TimeRequestFailed = true;
            return null;
        }
    }

    public override void Dispose()
    {
        _connection.Disconnected -= _calls.EndWatches;
        _calls.EndWatches();
    }

    /// <summary>Creates the exception for a broken connection, as opposed to a rejection by the server.</summary>
    private static RpcException CreateConnectionError(Exception? exception = null) =>
        new(new Status(StatusCode.Unavailable, "the connection broke", exception ?? new IOException()));

    private sealed class Calls(SimulatedEtcd server, Connection connection) : CallInvoker
    {
        private readonly List<EtcdWatch> _watches = [];

        public void EndWatches()
        {
            foreach (var watch in _watches.ToArray())
                watch.End(CreateConnectionError());
            _watches.Clear();
        }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new(
                RequestAsync<TResponse>(request, options.CancellationToken),
                Task.FromResult(new Metadata()),
                static () => Status.DefaultSuccess,
                static () => [],
                static () => { });

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options)
        {
            var (stream, end) = typeof(TRequest) == typeof(WatchRequest)
                ? CreateWatch()
                : (new KeepAliveStream(this), static () => { }
            );
            return new(
                (IClientStreamWriter<TRequest>)stream,
                (IAsyncStreamReader<TResponse>)stream,
                Task.FromResult(new Metadata()),
                static () => Status.DefaultSuccess,
                static () => [],
                end);
        }

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            throw new NotSupportedException("Blocking calls are not allowed in the simulation.");

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            throw new NotSupportedException("etcd has no such call.");

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) =>
            throw new NotSupportedException("etcd has no such call.");

        public async Task<T> RequestAsync<T>(object request, CancellationToken cancellationToken)
        {
            try
            {
                return (T)await connection.RequestAsync<object>(SimulatedEtcd.NameOf(request), responder =>
                {
                    try
                    {
                        responder.Respond(request is EtcdWatch watch ? server.Watch(watch) : server.Execute(request));
                    }
                    catch (RpcException rejection)
                    {
                        responder.Reject(rejection);
                    }
                }).WaitAsync(cancellationToken);
            }
            catch (StoreUnavailableException lost)
            {
                // gRPC tries to connect even if there is no connection, so a call never fails synchronously.
                await Task.Yield();
                throw CreateConnectionError(lost);
            }
        }

        private (object Stream, Action End) CreateWatch()
        {
            var watch = new EtcdWatch(connection, w => RequestAsync<WatchResponse>(w, CancellationToken.None));
            _watches.Add(watch);
            return (watch, End);

            void End()
            {
                _watches.Remove(watch);
                server.RemoveWatch(watch);
            }
        }
    }

    /// <summary>
    /// A simulated etcd lease keep-alive stream. The etcd store uses it for a single request and response.
    /// </summary>
    private sealed class KeepAliveStream(Calls calls)
        : IClientStreamWriter<LeaseKeepAliveRequest>, IAsyncStreamReader<LeaseKeepAliveResponse>
    {
        private LeaseKeepAliveRequest? _request;

        public WriteOptions? WriteOptions { get; set; }

        public LeaseKeepAliveResponse Current { get; private set; } = null!;

        public Task WriteAsync(LeaseKeepAliveRequest message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(LeaseKeepAliveRequest message, CancellationToken cancellationToken)
        {
            _request = message;
            return Task.CompletedTask;
        }

        public Task CompleteAsync() => Task.CompletedTask;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (Current is not null)
                return false;
            Current = await calls.RequestAsync<LeaseKeepAliveResponse>(_request!, cancellationToken);
            return true;
        }
    }
}

/// <summary>A watch on a key range. One object represents both the client side and the server side.</summary>
internal sealed class EtcdWatch(Connection connection, Func<EtcdWatch, Task<WatchResponse>> start)
    : IClientStreamWriter<WatchRequest>, IAsyncStreamReader<WatchResponse>
{
    private readonly Queue<WatchResponse> _responses = new();
    private TaskCompletionSource _signal = new();
    private Exception? _end;

    public Connection Connection => connection;

    public WatchCreateRequest Request { get; private set; } = null!;

    public WriteOptions? WriteOptions { get; set; }

    public WatchResponse Current { get; private set; } = null!;

    public bool Matches(Event change)
    {
        var key = change.Kv.Key.ToStringUtf8();
        return string.CompareOrdinal(key, Request.Key.ToStringUtf8()) >= 0 &&
            string.CompareOrdinal(key, Request.RangeEnd.ToStringUtf8()) < 0;
    }

    public void Enqueue(WatchResponse response)
    {
        _responses.Enqueue(response);
        _signal.TrySetResult();
    }

    public void End(Exception reason)
    {
        _end ??= reason;
        _signal.TrySetResult();
    }

    public Task WriteAsync(WatchRequest message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(WatchRequest message, CancellationToken cancellationToken)
    {
        Request = message.CreateRequest;
        _ = StartAsync();
        return Task.CompletedTask;
    }

    public Task CompleteAsync() => Task.CompletedTask;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        while (_responses.Count == 0)
        {
            if (_end is { } end)
                throw end;
            _signal = new TaskCompletionSource();
            await _signal.Task.WaitAsync(cancellationToken);
        }

        Current = _responses.Dequeue();
        return true;
    }

    private async Task StartAsync()
    {
        try
        {
            Enqueue(await start(this));
        }
        catch (RpcException exception)
        {
            End(exception);
        }
    }
}
