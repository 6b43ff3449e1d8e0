using System.Globalization;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>What was answered.</summary>
/// <param name="Content">By the server.</param>
/// <param name="SentAt">When the request was sent, as a timestamp.</param>
/// <param name="Connection">Over which connection.</param>
internal sealed record Answer<T>(T Content, long SentAt, EtcdConnection Connection);

/// <summary>Requests, each bounded in time; the next member is asked where one fails.</summary>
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

    /// <param name="options">Where the server is.</param>
    /// <param name="clock">Of the node.</param>
    /// <param name="connect">Opens a connection to a member; default: over HTTP.</param>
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

    /// <summary>Does one atomic step.</summary>
    /// <param name="step">What is done.</param>
    /// <param name="cancellationToken">Ends the wait, not what the server may be doing.</param>
    /// <param name="bound">How long to wait, over all members; default <see cref="RequestBound.Longest"/>.</param>
    /// <param name="repeatable">Whether it may be done twice, because the answer to the first request was lost.</param>
    public async ValueTask<Answer<TxnResponse>> DoAsync(Txn step, CancellationToken cancellationToken, TimeSpan? bound = null, bool repeatable = true)
    {
        var request = _prefix.Before(step.Request);
        var answer = await AskAsync((connection, head) => connection.Keys.TxnAsync(request, head).ResponseAsync, bound ?? RequestBound.Longest, cancellationToken, repeatable);
        _prefix.Cut(answer.Content);
        return answer;
    }

    /// <summary>Sends a request and reads its answer.</summary>
    /// <param name="request">Sends it.</param>
    /// <param name="bound">How long to wait, over all members.</param>
    /// <param name="cancellationToken">Ends the wait, not what the server may be doing.</param>
    /// <param name="repeatable">Whether a request that may have been done already can be sent again.</param>
    /// <param name="only">The one connection to ask, once; null asks whoever answers.</param>
    public async ValueTask<Answer<T>> AskAsync<T>(
        Func<EtcdConnection, CallOptions, Task<T>> request, TimeSpan bound, CancellationToken cancellationToken, bool repeatable = true, EtcdConnection? only = null)
    {
        var end = _clock.After(bound);
        // Of several members one may hang: it must leave time for the next.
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
                // By somebody else's request, which found it broken: this one may go on over the next.
                wasLeft = connection != Volatile.Read(ref _connection);
                // A caller that gives up says nothing of a member, unless it had waited long: its patience may end before the limit.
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

    /// <summary>Watches until cancelled; returns when the server ends it.</summary>
    /// <param name="what">Which keys.</param>
    /// <param name="heard">Told each answer, of which the first says that the watch has begun.</param>
    /// <param name="cancellationToken">Ends it.</param>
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

    /// <summary>What was found, and what to do about it.</summary>
    public StoreUnavailableException Error(string found) => new($"etcd {_options} {found}");

    public StoreUnavailableException LeaseTooShort(long granted, TimeSpan wanted) => new(string.Create(
        CultureInfo.InvariantCulture,
        $"etcd {_options} grants no lease below {granted} s, and the lease duration is {wanted.TotalSeconds:0.###} s; raise that to at least {granted} s, or lower its --election-timeout"))
    {
        LeaseIsTooShort = true,
    };

    public void Dispose()
    {
        _isDisposed = true;
        Volatile.Read(ref _connection).Dispose();
        _session.Dispose();
    }

    /// <summary>Whether a member answers, with whatever; true also where nobody will ask any more.</summary>
    private async Task<bool> AnswersAsync()
    {
        try
        {
            // As patient as any request: to give up leaves the member, and cuts the renewals that a slow one is about to answer.
            await DoAsync(Txn.Of(Txn.Get(EtcdKeys.Terms)), CancellationToken.None, repeatable: false);
            return true;
        }
        catch (StoreUnavailableException failure)
        {
            return _isDisposed || !EtcdFailure.IsOfMember(failure.InnerException!);
        }
    }

    /// <summary>The next request goes to the next member. What else is on the connection goes there, too: it may be half-open, and its watches would never end.</summary>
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
        // Not on this thread, which may be a leader's that renews: what waited for a watch goes on with it.
        await Task.Yield();
        left.Dispose();
    }
}
