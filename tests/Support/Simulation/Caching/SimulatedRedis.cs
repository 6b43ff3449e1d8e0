using AspireElection.Caching;

namespace AspireElection.Tests.Caching;

/// <summary>The shared value of one cache, behind a network with latency and faults.</summary>
internal sealed class SimulatedRedis(TimeProvider clock, Random random) : ISharedValue
{
    private readonly InMemorySharedValue _channel = new(clock);
    private InMemorySharedValue _value = new(clock);
    private InMemorySharedValue? _beforeLastWrite;
    private long _fence;

    private event Action? Reconnected;

    public bool IsDown
    {
        get;
        set
        {
            var hasReturned = field && !value;
            field = value;
            if (hasReturned)
                Reconnected?.Invoke();
        }
    }

    /// <summary>Whether each request fails after the client's default timeout.</summary>
    public bool IsFrozen { get; set; }

    public bool LosesMessages { get; set; }

    public bool TransfersTimeOut { get; set; }

    /// <summary>Whether versions are stored as an earlier release writes them.</summary>
    public bool HasShortVersions { get; set; }

    /// <summary>The number of reads of only the version.</summary>
    public int Checks { get; private set; }

    public int Transfers { get; private set; }

    public void Evict() => _value = new(clock);

    /// <summary>Promotes a server that has missed the last write.</summary>
    public void LoseLastWrite() => _value = _beforeLastWrite ?? _value;

    public async Task<StoredValue?> ReadAsync(bool withJson, CancellationToken cancellationToken)
    {
        await TravelAsync();
        Checks += withJson ? 0 : 1;
        Transfers += withJson ? 1 : 0;
        if (withJson && TransfersTimeOut)
            throw new StoreUnavailableException("redis did not respond", new TimeoutException());

        var stored = await _value.ReadAsync(withJson, cancellationToken);
        await TravelAsync();
        return withJson || stored is null
            ? stored
            : stored with { Version = stored.Version with { Notes = JsonNotes.None } };
    }

    public async Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        await TravelAsync();
        if (term.Token < _fence)
            throw new StaleTermException(term);

        _fence = term.Token;
        _beforeLastWrite = _value;
        _value = new(clock);
        var version = HasShortVersions ? $"{value.Version.Term}:{value.Version.Write}" : value.Version.ToString();
        await _value.WriteAsync(term, value with { Version = CacheVersion.Parse(version) }, cancellationToken);
        await TravelAsync();
    }

    public void Publish(string message)
    {
        if (!IsDown && !LosesMessages)
            _channel.Publish(message);
    }

    public Task<bool> TrySubscribeAsync(Action<string> onMessage, Action onReconnected, CancellationToken stopping)
    {
        if (IsDown)
            return Task.FromResult(false);

        Reconnected += onReconnected;
        stopping.Register(() => Reconnected -= onReconnected);
        return _channel.TrySubscribeAsync(onMessage, onReconnected, stopping);
    }

    private async Task TravelAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 5)), clock);
        if (IsFrozen)
        {
            await Task.Delay(TimeSpan.FromSeconds(5), clock);
            throw new StoreUnavailableException("redis did not respond", new TimeoutException());
        }

        if (IsDown)
            throw new StoreUnavailableException("redis refused the connection");
    }
}
