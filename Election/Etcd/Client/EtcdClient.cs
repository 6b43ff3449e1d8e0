using System.Globalization;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>A response from etcd, with the time and connection of its request.</summary>
/// <param name="Content">The response message.</param>
/// <param name="SentAt">The timestamp at which the request was sent.</param>
/// <param name="Connection">The connection that carried the request.</param>
internal sealed record EtcdResponse<T>(T Content, long SentAt, EtcdConnection Connection);

/// <summary>Sends requests with a timeout, and fails over to the next etcd member if one fails.</summary>
internal sealed class EtcdClient : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly EtcdOptions _options;
    private readonly TimeProvider _clock;
    private readonly EtcdSession _session;
    private readonly EtcdErrors _errors;
    private readonly KeyPrefix _prefix;
    private readonly Func<int, EtcdConnection> _connect;
    private readonly OutageProbe _outageProbe;
    private EtcdConnection _connection;
    private volatile bool _isDisposed;

    /// <param name="options">The endpoints and credentials.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="connect">Opens a connection to the endpoint with the given index. Defaults to HTTP/2.</param>
    public EtcdClient(EtcdOptions options, TimeProvider clock, Func<int, EtcdConnection>? connect = null)
    {
        _options = options;
        _clock = clock;
        _session = new EtcdSession(options);
        _prefix = new KeyPrefix(options.KeyPrefix);
        var certificates = new EtcdCertificates(options);
        _errors = new EtcdErrors(options, certificates);
        _connect = connect ?? (member => new EtcdChannel(options, member, certificates));
        _connection = _connect(0);
        Time = new ServerTime(clock);
        _outageProbe = new OutageProbe(clock, ProbeAsync);
    }

    public ServerTime Time { get; }

    public TimeProvider Clock => _clock;

    /// <summary>Executes a transaction.</summary>
    /// <param name="transaction">The etcd transaction to execute.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the transaction.</param>
    /// <param name="timeout">
    /// The total timeout across all members. Defaults to <see cref="RequestTimeout.Max"/>.
    /// </param>
    /// <param name="isIdempotent">Whether the transaction may be applied twice if the first response is lost.</param>
    public async ValueTask<EtcdResponse<TxnResponse>> ExecuteAsync(
        Txn transaction, CancellationToken cancellationToken, TimeSpan? timeout = null, bool isIdempotent = true)
    {
        var request = _prefix.AddTo(transaction.Request);
        var response = await SendAsync(
            (connection, callOptions) => connection.Keys.TxnAsync(request, callOptions).ResponseAsync,
            timeout ?? RequestTimeout.Max,
            cancellationToken,
            isIdempotent);
        _prefix.StripFrom(response.Content);
        return response;
    }

    /// <summary>Sends a request and returns its response.</summary>
    /// <param name="request">Sends the request over the given connection.</param>
    /// <param name="timeout">The total timeout across all etcd members.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the request.</param>
    /// <param name="isIdempotent">Whether the request can be retried even if it may already have been applied.</param>
    /// <param name="pinnedConnection">A connection to try once, or null to use any etcd member that responds.</param>
    public async ValueTask<EtcdResponse<T>> SendAsync<T>(
        Func<EtcdConnection, CallOptions, Task<T>> request,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        bool isIdempotent = true,
        EtcdConnection? pinnedConnection = null)
    {
        var deadline = _clock.After(timeout);
        // If there are several etcd members, one that hangs must leave time to try the next.
        var attemptTimeout = _options.Endpoints.Count > 1 && pinnedConnection is null ? timeout / 2 : timeout;
        Exception?[]? failures = null;
        for (var attempt = 1; ; attempt++)
        {
            var connection = pinnedConnection ?? Volatile.Read(ref _connection);
            var startedAt = _clock.GetTimestamp();
            var remaining = _clock.Until(deadline);
            var timeLimit = attemptTimeout;
            // An attempt that starts close to the deadline still needs some time to succeed.
            if (remaining < RetryDelay)
                timeLimit = RetryDelay;
            else if (remaining < attemptTimeout)
                timeLimit = remaining;

            using var timeoutSource = new CancellationTokenSource(timeLimit, _clock);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeoutSource.Token);
            Exception failure;
            bool wasReplaced;
            try
            {
                var serverTimeTask = Time.IsDue ? connection.GetTimeAsync(attemptTimeout / 2, _clock) : null;
                var response = new EtcdResponse<T>(
                    await _session.SendAsync(connection, request, linked.Token), startedAt, connection);
                if (serverTimeTask is not null)
                    Time.Record(await serverTimeTask);
                return response;
            }
            catch (Exception exception) when (EtcdFailure.IsExpected(exception))
            {
                // Another request may have found the connection broken and replaced it. This request can then be
                // retried on the new connection.
                wasReplaced = connection != Volatile.Read(ref _connection);
                // Cancellation does not indicate a faulty etcd member, unless the caller had already waited a long
                // time: the caller's own timeout may be shorter than the timeout of this attempt.
                var isCanceled = cancellationToken.IsCancellationRequested;
                var hasHung = timeoutSource.IsCancellationRequested ||
                    (isCanceled && _clock.GetElapsedTime(startedAt) >= attemptTimeout / 2);
                if (hasHung || (!isCanceled && EtcdFailure.IsMemberSpecific(exception)))
                    SwitchToNextMember(connection, EtcdFailure.IsRefusal(exception));
                cancellationToken.ThrowIfCancellationRequested();
                failure = timeoutSource.IsCancellationRequested ? new TimeoutException(null, exception) : exception;
            }

            failures ??= new Exception?[_options.Endpoints.Count];
            // The last attempt often has too little time left, and its timeout must not hide the error that the server
            // returned earlier.
            if (failure is not TimeoutException || failures[connection.Member] is not { } earlier ||
                !EtcdFailure.IsRefusal(earlier))
                failures[connection.Member] = failure;

            var hasTriedAll = attempt >= _options.Endpoints.Count;
            var canRetry = isIdempotent && pinnedConnection is null && EtcdFailure.IsMemberSpecific(failure) &&
                (!hasTriedAll || wasReplaced || EtcdFailure.IsTransient(failure));
            if (!canRetry || _isDisposed || _clock.Until(deadline) <= RetryDelay)
                throw _errors.Create(failures, failure, timeout);
            if (hasTriedAll)
                await PauseAsync(RetryDelay);
        }
    }

    /// <inheritdoc cref="OutageProbe.PauseAsync"/>
    public ValueTask PauseAsync(TimeSpan maxDelay) => _outageProbe.PauseAsync(maxDelay);

    /// <summary>Runs a watch until it is canceled or the server ends it.</summary>
    /// <param name="createRequest">The keys to watch.</param>
    /// <param name="onResponse">Receives each response. The first one confirms that the watch has started.</param>
    /// <param name="cancellationToken">Stops the watch.</param>
    public async Task WatchAsync(
        WatchCreateRequest createRequest, Action<WatchResponse> onResponse, CancellationToken cancellationToken)
    {
        var connection = Volatile.Read(ref _connection);
        using var timeoutSource = new CancellationTokenSource(RequestTimeout.Max, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeoutSource.Token);
        try
        {
            await _session.SendAsync(connection, WatchAsync, linked.Token);
        }
        catch (Exception exception) when (EtcdFailure.IsExpected(exception))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (EtcdFailure.IsMemberSpecific(exception))
                SwitchToNextMember(connection, EtcdFailure.IsRefusal(exception));
            var failure = timeoutSource.IsCancellationRequested ? new TimeoutException(null, exception) : exception;
            var failures = new Exception?[_options.Endpoints.Count];
            failures[connection.Member] = failure;
            throw _errors.Create(failures, failure, RequestTimeout.Max);
        }

        async Task<bool> WatchAsync(EtcdConnection watchConnection, CallOptions callOptions)
        {
            using var watch = watchConnection.Watches.Watch(callOptions);
            await watch.RequestStream.WriteAsync(
                new WatchRequest { CreateRequest = _prefix.AddTo(createRequest) }, linked.Token);
            while (await watch.ResponseStream.MoveNext(linked.Token))
            {
                var response = watch.ResponseStream.Current;
                WatchRefusedException.ThrowIfRefused(response);
                timeoutSource.CancelAfter(Timeout.InfiniteTimeSpan);
                _prefix.StripFrom(response);
                onResponse(response);
            }

            return true;
        }
    }

    /// <summary>Creates an exception that names the endpoints, followed by the problem and what to do.</summary>
    public StoreUnavailableException CreateError(string problem) => new($"etcd {_options} {problem}");

    public StoreUnavailableException CreateLeaseTooShortError(long granted, TimeSpan leaseDuration) => new(
        string.Create(
            CultureInfo.InvariantCulture,
            $"etcd {_options} grants no lease below {granted} s, and the lease duration is " +
            $"{leaseDuration.TotalSeconds:0.###} s; increase the lease duration to at least {granted} s, " +
            $"or lower etcd's --election-timeout"))
    {
        LeaseIsTooShort = true,
    };

    public void Dispose()
    {
        _isDisposed = true;
        Volatile.Read(ref _connection).Dispose();
        _session.Dispose();
    }

    /// <summary>
    /// Returns true if an etcd member responds, even with a rejection, or if this client is disposed.
    /// </summary>
    private async Task<bool> ProbeAsync()
    {
        try
        {
            // The outage probe uses the normal request timeout. Timing out earlier would close the connection and abort
            // renewals that a slow etcd member is about to complete.
            await ExecuteAsync(Txn.Of(Txn.Get(EtcdKeys.Terms)), CancellationToken.None, isIdempotent: false);
            return true;
        }
        catch (StoreUnavailableException failure)
        {
            return _isDisposed || !EtcdFailure.IsMemberSpecific(failure.InnerException!);
        }
    }

    /// <summary>
    /// Switches to the next etcd member and closes the old connection, which makes its other requests and watches
    /// switch too. The old connection may be half-open, in which case its watches would otherwise never end.
    /// </summary>
    private void SwitchToNextMember(EtcdConnection connection, bool isRefusal)
    {
        if (_isDisposed || connection != Volatile.Read(ref _connection) || (isRefusal && _options.Endpoints.Count == 1))
            return;
        var next = _connect((connection.Member + 1) % _options.Endpoints.Count);
        var unused = Interlocked.CompareExchange(ref _connection, next, connection) == connection ? connection : next;
        _ = CloseAsync(unused);
    }

    private static async Task CloseAsync(EtcdConnection connection)
    {
        // Dispose the connection on another thread. Disposal runs the continuations of watches inline, and this thread
        // may be renewing a leader's lease.
        await Task.Yield();
        connection.Dispose();
    }
}
