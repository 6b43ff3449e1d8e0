namespace AspireElection.Tests.Histories;

/// <summary>
/// The connection from one process to a server. Requests arrive in order unless a fault reorders them. An abandoned
/// request may still arrive, and so may its reply.
/// </summary>
internal sealed class Connection
{
    private readonly History _history;
    private readonly Host _host;
    private readonly Server _server;
    private readonly NetworkConditions _conditions;
    private readonly List<ICall> _pendingCalls = [];
    private readonly MessageOrder _requests = new();
    private readonly MessageOrder _replies = new();
    private readonly MessageOrder _notifications = new();
    private int _connectAttempts;

    public Connection(History history, Host host, Server server, NetworkConditions conditions)
    {
        _history = history;
        _host = host;
        _server = server;
        _conditions = conditions;
        ConnectedSince = history.Time.Now;
        if (server.IsUp)
            return;
        IsUp = IsConnected = false;
        TryConnect();
    }

    public Host Host => _host;

    public NetworkConditions Conditions => _conditions;

    public WorldMutant Mutant => _history.Mutant;

    /// <summary>Whether the client considers the connection open.</summary>
    public bool IsUp { get; private set; } = true;

    /// <summary>Whether the connection is actually open.</summary>
    public bool IsConnected { get; private set; } = true;

    /// <summary>When the connection was last established, in true time.</summary>
    public long ConnectedSince { get; private set; }

    /// <summary>Incremented on each reconnect. Messages from an earlier epoch are dropped.</summary>
    public int Epoch { get; private set; }

    /// <summary>Raised when the client notices that the connection broke.</summary>
    public event Action? Disconnected;

    /// <summary>Raised when the client has reconnected.</summary>
    public event Action? Reconnected;

    /// <summary>Sends a request. The response may never arrive, so the caller must apply a timeout.</summary>
    public Task<T> RequestAsync<T>(string operation, Func<T> atServer) =>
        RequestAsync<T>(operation, responder => responder.Respond(atServer()));

    /// <summary>Sends a request to which the server may respond later. The caller must apply a timeout.</summary>
    public Task<T> RequestAsync<T>(string operation, Action<IResponder<T>> atServer)
    {
        _history.OnRequestSent(_host.Node, operation);
        var call = new Call<T>(this, operation, atServer);
        if (!IsUp)
            call.Fail($"no connection for {operation}");
        else
            call.Send();
        return call.Response;
    }

    /// <summary>Pushes a notification from the server to the client.</summary>
    public void Notify(Action notification)
    {
        var transit = _conditions.NextTransit(MessageKind.Notification);
        if (transit.Lost || transit.Fails)
            return;
        Transmit(transit, _notifications, new Delivery(this, Epoch, notification));
    }

    /// <summary>Breaks the connection. The client notices after a delay and tries to reconnect.</summary>
    public void Break()
    {
        if (!_host.IsAlive || !IsConnected)
            return;
        IsConnected = false;
        _server.OnDisconnected(this);
        var transit = _conditions.NextTransit(MessageKind.Notification);
        if (transit.BlockedBy is { } partition)
            partition.AtEnd += () => Deliver(_history.Time.Now + transit.Delay, OnDisconnected);
        else
            Deliver(_history.Time.Now + transit.Delay, OnDisconnected);
    }

    /// <summary>
    /// Closes the connection as the operating system does when a process exits. During a partition, the server does not
    /// notice until the partition heals.
    /// </summary>
    public void ProcessEnded()
    {
        if (!IsConnected)
            return;
        var transit = _conditions.NextTransit(MessageKind.Request);
        if (transit.BlockedBy is { } partition)
            partition.AtEnd += Closed;
        else
            _history.Time.After(transit.Delay, Closed);

        void Closed()
        {
            IsConnected = false;
            _server.OnDisconnected(this);
        }
    }

    private void OnDisconnected()
    {
        IsUp = false;
        foreach (var call in _pendingCalls.ToArray())
            call.Fail("the connection broke");
        _pendingCalls.Clear();
        Disconnected?.Invoke();
        _connectAttempts = 0;
        TryConnect();
    }

    private void TryConnect()
    {
        var transit = _conditions.NextTransit(MessageKind.Request);
        var pause = Math.Min(20_000L << Math.Min(_connectAttempts++, 6), 5_000_000) + transit.Delay;
        _history.Time.After(pause, () =>
        {
            if (!_host.IsAlive)
                return;
            if (!_server.IsUp || transit.BlockedBy is { IsActive: true } || transit.Lost || transit.Fails)
                TryConnect();
            else
                Deliver(_history.Time.Now + transit.Delay, OnConnected);
        });
    }

    private void OnConnected()
    {
        // The server may have stopped while the handshake was in flight, and nothing would ever report that connection
        // as broken.
        if (!_server.IsUp)
        {
            TryConnect();
            return;
        }

        Epoch++;
        IsUp = IsConnected = true;
        ConnectedSince = _history.Time.Now;
        Reconnected?.Invoke();
    }

    private bool IsCurrent(int epoch) => IsConnected && epoch == Epoch;

    private void Deliver(long at, Action action) => _history.Time.At(at, new Delivery(this, -1, action));

    /// <summary>
    /// Delivers a message. A network partition either drops the message or buffers it until the partition heals.
    /// </summary>
    private void Transmit(Transit transit, MessageOrder order, ScheduledEvent message)
    {
        var at = _history.Time.Now + transit.Delay;
        if (transit.BlockedBy is { } partition)
        {
            // TCP retransmits the message when the partition heals.
            if (partition.BuffersMessages || _conditions.Retransmits)
                partition.AtEnd += () => _history.Time.After(transit.Delay, message.Fire);
            return;
        }

        if (!transit.IsReordered)
            order.Last = at = Math.Max(at, order.Last + 1);
        _history.Time.At(at, message);
    }

    /// <summary>Tracks the arrival time of the last in-order message.</summary>
    private sealed class MessageOrder
    {
        public long Last { get; set; }
    }

    private interface ICall
    {
        void Fail(string reason);
    }

    private sealed class Call<T>(Connection connection, string operation, Action<IResponder<T>> atServer)
        : ScheduledEvent, ICall, IResponder<T>
    {
        private readonly TaskCompletionSource<T> _response = new();
        private readonly int _epoch = connection.Epoch;

        public Task<T> Response => _response.Task;

        public void Send()
        {
            var transit = connection._conditions.NextTransit(MessageKind.Request);
            connection._pendingCalls.Add(this);
            if (transit.Fails)
                connection.Deliver(connection._history.Time.Now + transit.Delay, () =>
                    Fail($"{operation} was refused"));
            else if (!transit.Lost)
                connection.Transmit(transit, connection._requests, this);
        }

        /// <summary>Handles the arrival of the request at the server.</summary>
        public override void Fire() => connection._server.Serve(() =>
        {
            if (!connection.IsCurrent(_epoch))
                return;
            connection._history.OnRequestServed(connection._host.Node, operation);
            try
            {
                atServer(this);
            }
            catch (Exception exception) when (exception is StoreUnavailableException or StaleTermException)
            {
                Reject(exception);
            }
        });

        public void Respond(T response) =>
            Reply(new Delivery(connection, _epoch, () => Complete(s => s.TrySetResult(response))));

        public void Reject(Exception exception) =>
            Reply(new Delivery(connection, _epoch, () => Complete(s => s.TrySetException(exception))));

        public void Fail(string reason) => Complete(s => s.TrySetException(new StoreUnavailableException(reason)));

        private void Reply(Delivery reply)
        {
            var transit = connection._conditions.NextTransit(MessageKind.Reply);
            if (transit.Fails)
                connection.Deliver(connection._history.Time.Now + transit.Delay, () =>
                    Fail($"the reply to {operation} was lost"));
            else if (!transit.Lost)
                connection.Transmit(transit, connection._replies, reply);
        }

        private void Complete(Action<TaskCompletionSource<T>> complete)
        {
            connection._pendingCalls.Remove(this);
            complete(_response);
        }
    }

    /// <summary>A message that is delivered to the client as soon as its process is running.</summary>
    private sealed class Delivery(Connection connection, int epoch, Action action) : ScheduledEvent
    {
        public override void Fire()
        {
            if ((epoch >= 0 && !connection.IsCurrent(epoch)) || connection.Host.Defer(this))
                return;
            connection.Host.Run(action);
        }
    }
}

/// <summary>Lets a server respond to a request or reject it.</summary>
internal interface IResponder<T>
{
    void Respond(T response);

    void Reject(Exception exception);
}
