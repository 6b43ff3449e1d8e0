namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The connection from one process to a server. Requests arrive in order unless a fault reorders them. An abandoned
/// request may still arrive, and so may its reply.
/// </summary>
internal sealed class Connection
{
    private readonly History _history;
    private readonly Host _host;
    private readonly Server _server;
    private readonly Weather _weather;
    private readonly List<ICall> _unanswered = [];
    private readonly Order _requests = new();
    private readonly Order _replies = new();
    private readonly Order _news = new();
    private int _connects;

    public Connection(History history, Host host, Server server, Weather weather)
    {
        _history = history;
        _host = host;
        _server = server;
        _weather = weather;
        ConnectedSince = history.Time.Now;
        if (server.IsUp)
            return;
        IsUp = IsConnected = false;
        TryConnect();
    }

    public Host Host => _host;

    public Weather Weather => _weather;

    public WorldMistake Mistake => _history.Mistake;

    /// <summary>Whether the client considers the connection open.</summary>
    public bool IsUp { get; private set; } = true;

    /// <summary>Whether the connection is actually open.</summary>
    public bool IsConnected { get; private set; } = true;

    /// <summary>When the connection was last established, in true time.</summary>
    public long ConnectedSince { get; private set; }

    /// <summary>Incremented on each reconnect. Messages from an earlier epoch are dropped.</summary>
    public int Epoch { get; private set; }

    /// <summary>Raised when the client notices that the connection broke.</summary>
    public event Action? Broke;

    /// <summary>Raised when the client has reconnected.</summary>
    public event Action? CameBack;

    /// <summary>Sends a request. The response may never arrive, so the caller must apply a timeout.</summary>
    public Task<T> AskAsync<T>(string what, Func<T> atServer) => AskAsync<T>(what, answer => answer.Give(atServer()));

    /// <summary>Sends a request to which the server may respond later. The caller must apply a timeout.</summary>
    public Task<T> AskAsync<T>(string what, Action<IAnswer<T>> atServer)
    {
        _history.Sent(_host.Node, what);
        var call = new Call<T>(this, what, atServer);
        if (!IsUp)
            call.Fail($"no connection for {what}");
        else
            call.Send();
        return call.Answer;
    }

    /// <summary>Pushes a notification from the server to the client.</summary>
    public void Tell(Action news)
    {
        var passage = _weather.Pass(Way.News);
        if (passage.Lost || passage.Fails)
            return;
        Carry(passage, _news, new Delivery(this, Epoch, news));
    }

    /// <summary>Breaks the connection. The client notices after a delay and tries to reconnect.</summary>
    public void Break()
    {
        if (!_host.IsAlive || !IsConnected)
            return;
        IsConnected = false;
        _server.Disconnected(this);
        var passage = _weather.Pass(Way.News);
        if (passage.Blocked is { } partition)
            partition.AtEnd += () => Deliver(_history.Time.Now + passage.Delay, HearBreak);
        else
            Deliver(_history.Time.Now + passage.Delay, HearBreak);
    }

    /// <summary>
    /// Closes the connection as the operating system does when a process exits. During a partition, the server does not
    /// notice until it heals.
    /// </summary>
    public void ProcessEnded()
    {
        if (!IsConnected)
            return;
        var passage = _weather.Pass(Way.Request);
        if (passage.Blocked is { } partition)
            partition.AtEnd += Closed;
        else
            _history.Time.After(passage.Delay, Closed);

        void Closed()
        {
            IsConnected = false;
            _server.Disconnected(this);
        }
    }

    private void HearBreak()
    {
        IsUp = false;
        foreach (var call in _unanswered.ToArray())
            call.Fail("the connection broke");
        _unanswered.Clear();
        Broke?.Invoke();
        _connects = 0;
        TryConnect();
    }

    private void TryConnect()
    {
        var passage = _weather.Pass(Way.Request);
        var pause = Math.Min(20_000L << Math.Min(_connects++, 6), 5_000_000) + passage.Delay;
        _history.Time.After(pause, () =>
        {
            if (!_host.IsAlive)
                return;
            if (!_server.IsUp || passage.Blocked is { IsActing: true } || passage.Lost || passage.Fails)
                TryConnect();
            else
                Deliver(_history.Time.Now + passage.Delay, HearConnected);
        });
    }

    private void HearConnected()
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
        CameBack?.Invoke();
    }

    private bool IsCurrent(int epoch) => IsConnected && epoch == Epoch;

    private void Deliver(long at, Action deed) => _history.Time.At(at, new Delivery(this, -1, deed));

    /// <summary>Delivers a message. A partition either buffers it until it heals or drops it.</summary>
    private void Carry(Passage passage, Order order, Occurrence message)
    {
        var at = _history.Time.Now + passage.Delay;
        if (passage.Blocked is { } partition)
        {
            // TCP retransmits the message when the partition heals.
            if (partition.Keeps || _weather.Resends)
                partition.AtEnd += () => _history.Time.After(passage.Delay, message.Happen);
            return;
        }

        if (!passage.Overtakes)
            order.Last = at = Math.Max(at, order.Last + 1);
        _history.Time.At(at, message);
    }

    /// <summary>Tracks the arrival time of the last in-order message.</summary>
    private sealed class Order
    {
        public long Last { get; set; }
    }

    private interface ICall
    {
        void Fail(string why);
    }

    private sealed class Call<T>(Connection connection, string what, Action<IAnswer<T>> atServer) : Occurrence, ICall, IAnswer<T>
    {
        private readonly TaskCompletionSource<T> _answer = new();
        private readonly int _epoch = connection.Epoch;

        public Task<T> Answer => _answer.Task;

        public void Send()
        {
            var passage = connection._weather.Pass(Way.Request);
            connection._unanswered.Add(this);
            if (passage.Fails)
                connection.Deliver(connection._history.Time.Now + passage.Delay, () => Fail($"{what} was refused"));
            else if (!passage.Lost)
                connection.Carry(passage, connection._requests, this);
        }

        /// <summary>Handles the arrival of the request at the server.</summary>
        public override void Happen() => connection._server.Serve(() =>
        {
            if (!connection.IsCurrent(_epoch))
                return;
            connection._history.Served(connection._host.Node, what);
            try
            {
                atServer(this);
            }
            catch (Exception exception) when (exception is StoreUnavailableException or StaleTermException)
            {
                Refuse(exception);
            }
        });

        public void Give(T answer) => Reply(new Delivery(connection, _epoch, () => Settle(s => s.TrySetResult(answer))));

        public void Refuse(Exception exception) => Reply(new Delivery(connection, _epoch, () => Settle(s => s.TrySetException(exception))));

        public void Fail(string why) => Settle(s => s.TrySetException(new StoreUnavailableException(why)));

        private void Reply(Delivery reply)
        {
            var passage = connection._weather.Pass(Way.Reply);
            if (passage.Fails)
                connection.Deliver(connection._history.Time.Now + passage.Delay, () => Fail($"the reply to {what} was lost"));
            else if (!passage.Lost)
                connection.Carry(passage, connection._replies, reply);
        }

        private void Settle(Action<TaskCompletionSource<T>> settle)
        {
            connection._unanswered.Remove(this);
            settle(_answer);
        }
    }

    /// <summary>A message that is delivered to the client as soon as its process is running.</summary>
    private sealed class Delivery(Connection connection, int epoch, Action deed) : Occurrence
    {
        public override void Happen()
        {
            if ((epoch >= 0 && !connection.IsCurrent(epoch)) || connection.Host.Defer(this))
                return;
            connection.Host.Run(deed);
        }
    }
}

/// <summary>Lets a server respond to a request or reject it.</summary>
internal interface IAnswer<T>
{
    void Give(T answer);

    void Refuse(Exception exception);
}
