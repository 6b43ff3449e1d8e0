using System.Globalization;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>A response from etcd, with the time and connection of its request.</summary>
/// <param name="Content">The response message.</param>
/// <param name="SentAt">The timestamp at which the request was sent.</param>
/// <param name="Connection">The connection that carried the request.</param>
internal sealed record Answer<T>(T Content, long SentAt, EtcdConnection Connection);

/// <summary>Sends requests with a timeout, and fails over to the next etcd member if one fails.</summary>
internal sealed class EtcdCalls : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly EtcdOptions _options;
    private readonly TimeProvider _clock;
    private readonly EtcdSession _session;
    private readonly EtcdErrors _errors;
    private readonly KeyPrefix _prefix;
    private readonly Func<int, EtcdConnection> _connect;
    private readonly Outage _outage;
    private EtcdConnection _connection;
    private volatile bool _isDisposed;

    /// <param name="options">The endpoints and credentials.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="connect">Opens a connection to the endpoint with the given index. Defaults to HTTP/2.</param>
    public EtcdCalls(EtcdOptions options, TimeProvider clock, Func<int, EtcdConnection>? connect = null)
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
        _outage = new Outage(clock, AnswersAsync);
    }

    public ServerTime Time { get; }

    public TimeProvider Clock => _clock;

    /// <summary>Executes a transaction.</summary>
    /// <param name="step">The transaction.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the transaction.</param>
    /// <param name="bound">
    /// The total timeout across all members. Defaults to <see cref="RequestBound.Longest"/>.
    /// </param>
    /// <param name="repeatable">Whether the transaction may be applied twice if the first response is lost.</param>
    public async ValueTask<Answer<TxnResponse>> DoAsync(Txn step, CancellationToken cancellationToken, TimeSpan? bound = null, bool repeatable = true)
    {
        var request = _prefix.Before(step.Request);
        var answer = await AskAsync((connection, head) => connection.Keys.TxnAsync(request, head).ResponseAsync, bound ?? RequestBound.Longest, cancellationToken, repeatable);
        _prefix.Cut(answer.Content);
        return answer;
    }

    /// <summary>Sends a request and returns its response.</summary>
    /// <param name="request">Sends the request over the given connection.</param>
    /// <param name="bound">The total timeout across all members.</param>
    /// <param name="cancellationToken">Cancels the wait. The server may still apply the request.</param>
    /// <param name="repeatable">Whether the request can be retried even if it may already have been applied.</param>
    /// <param name="only">A connection to try once, or null for any member that responds.</param>
    public async ValueTask<Answer<T>> AskAsync<T>(
        Func<EtcdConnection, CallOptions, Task<T>> request, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true, EtcdConnection? only = null)
    {
        var end = _clock.After(bound);
        // If there are several members, one that hangs must leave time to try the next.
        var share = _options.Endpoints.Count > 1 && only is null ? bound / 2 : bound;
        Exception?[]? failures = null;
        for (var attempt = 1; ; attempt++)
        {
            var connection = only ?? Volatile.Read(ref _connection);
            var begun = _clock.GetTimestamp();
            var left = _clock.Until(end);
            using var limit = new CancellationTokenSource(left < Pause ? Pause : left < share ? left : share, _clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
            Exception failure;
            bool wasLeft;
            try
            {
                var timing = Time.IsDue ? connection.TimeAsync(share / 2, _clock) : null;
                var answer = new Answer<T>(await _session.AskAsync(connection, request, either.Token), begun, connection);
                if (timing is not null)
                    Time.Hear(await timing);
                return answer;
            }
            catch (Exception exception) when (EtcdFailure.IsExpected(exception))
            {
                // Another request may have found the connection broken and replaced it. This request can then be
                // retried on the new connection.
                wasLeft = connection != Volatile.Read(ref _connection);
                // Cancellation does not indicate a faulty member, unless the caller had already waited a long time: the
                // caller's own timeout may be shorter than this one.
                var gaveUp = cancellationToken.IsCancellationRequested;
                var hung = limit.IsCancellationRequested || (gaveUp && _clock.GetElapsedTime(begun) >= share / 2);
                if (hung || (!gaveUp && EtcdFailure.IsOfMember(exception)))
                    Leave(connection, EtcdFailure.IsRefusal(exception));
                cancellationToken.ThrowIfCancellationRequested();
                failure = limit.IsCancellationRequested ? new TimeoutException(null, exception) : exception;
            }

            failures ??= new Exception?[_options.Endpoints.Count];
            // The last attempt often has too little time left, and its timeout must not hide the server's message.
            if (failure is not TimeoutException || failures[connection.Member] is not { } earlier ||
                !EtcdFailure.IsRefusal(earlier))
                failures[connection.Member] = failure;

            var everyone = attempt >= _options.Endpoints.Count;
            var mayRepeat = repeatable && only is null && EtcdFailure.IsOfMember(failure) &&
                (!everyone || wasLeft || EtcdFailure.IsTransient(failure));
            if (!mayRepeat || _isDisposed || _clock.Until(end) <= Pause)
                throw _errors.Create(failures, failure, bound);
            if (everyone)
                await PauseAsync(Pause);
        }
    }

    /// <inheritdoc cref="Outage.PauseAsync"/>
    public ValueTask PauseAsync(TimeSpan atMost) => _outage.PauseAsync(atMost);

    /// <summary>Runs a watch until it is canceled or the server ends it.</summary>
    /// <param name="what">The keys to watch.</param>
    /// <param name="heard">Receives each response. The first one confirms that the watch has started.</param>
    /// <param name="cancellationToken">Stops the watch.</param>
    public async Task WatchAsync(WatchCreateRequest what, Action<WatchResponse> heard, CancellationToken cancellationToken)
    {
        var connection = Volatile.Read(ref _connection);
        using var limit = new CancellationTokenSource(RequestBound.Longest, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            await _session.AskAsync(connection, WatchAsync, either.Token);
        }
        catch (Exception exception) when (EtcdFailure.IsExpected(exception))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (EtcdFailure.IsOfMember(exception))
                Leave(connection, EtcdFailure.IsRefusal(exception));
            var failure = limit.IsCancellationRequested ? new TimeoutException(null, exception) : exception;
            var failures = new Exception?[_options.Endpoints.Count];
            failures[connection.Member] = failure;
            throw _errors.Create(failures, failure, RequestBound.Longest);
        }

        async Task<bool> WatchAsync(EtcdConnection over, CallOptions head)
        {
            using var watch = over.Watches.Watch(head);
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = _prefix.Before(what) }, either.Token);
            while (await watch.ResponseStream.MoveNext(either.Token))
            {
                var response = watch.ResponseStream.Current;
                WatchRefusedException.ThrowIfRefused(response);
                limit.CancelAfter(Timeout.InfiniteTimeSpan);
                _prefix.Cut(response);
                heard(response);
            }

            return true;
        }
    }

    /// <summary>Creates an exception that names the endpoints, followed by the problem and what to do.</summary>
    public StoreUnavailableException Error(string found) => new($"etcd {_options} {found}");

    public StoreUnavailableException LeaseTooShort(long granted, TimeSpan wanted) => new(string.Create(
        CultureInfo.InvariantCulture,
        $"etcd {_options} grants no lease below {granted} s, and the lease duration is {wanted.TotalSeconds:0.###} s; increase the lease duration to at least {granted} s, or lower etcd's --election-timeout"))
    {
        LeaseIsTooShort = true,
    };

    public void Dispose()
    {
        _isDisposed = true;
        Volatile.Read(ref _connection).Dispose();
        _session.Dispose();
    }

    /// <summary>Returns true if a member responds, even with a rejection, or if this client is disposed.</summary>
    private async Task<bool> AnswersAsync()
    {
        try
        {
            // Use the normal timeout. Timing out earlier would close the connection and abort renewals that a slow
            // member is about to complete.
            await DoAsync(Txn.Of(Txn.Get(EtcdKeys.Terms)), CancellationToken.None, repeatable: false);
            return true;
        }
        catch (StoreUnavailableException failure)
        {
            return _isDisposed || !EtcdFailure.IsOfMember(failure.InnerException!);
        }
    }

    /// <summary>
    /// Switches to the next member and closes the old connection. Closing it also moves the other requests and watches,
    /// because it may be half-open, in which case its watches would never end.
    /// </summary>
    private void Leave(EtcdConnection connection, bool isRefusal)
    {
        if (_isDisposed || connection != Volatile.Read(ref _connection) || (isRefusal && _options.Endpoints.Count == 1))
            return;
        var next = _connect((connection.Member + 1) % _options.Endpoints.Count);
        var left = Interlocked.CompareExchange(ref _connection, next, connection) == connection ? connection : next;
        _ = CloseAsync(left);
    }

    private static async Task CloseAsync(EtcdConnection left)
    {
        // Dispose on another thread. It runs the continuations of watches inline, and this thread may be renewing a
        // leader's lease.
        await Task.Yield();
        left.Dispose();
    }
}
