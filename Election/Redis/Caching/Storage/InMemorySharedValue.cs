using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>Replaces Redis for the hosts that share an in-process or test election and have no client.</summary>
internal sealed class InMemorySharedValue(TimeProvider clock) : ISharedValue
{
    private static readonly ConditionalWeakTable<IElectionStore, ConcurrentDictionary<string, InMemorySharedValue>>
        Values = [];

    private readonly Lock _gate = new();
    private StoredValue? _value;
    private long _expiresAt;
    private long _fence;

    private event Action<string>? Published;

    public static InMemorySharedValue Of(IElectionStore store, string election, string name, TimeProvider clock) =>
        Values.GetOrAdd(store, _ => new()).GetOrAdd($"{election}:{name}", _ => new(clock));

    public void Publish(string message) => Published?.Invoke(message);

    public Task<bool> TrySubscribeAsync(Action<string> onMessage, Action onReconnected, CancellationToken stopping)
    {
        Published += onMessage;
        stopping.Register(() => Published -= onMessage);
        return Task.FromResult(true);
    }

    public Task<StoredValue?> ReadAsync(bool withJson, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_value is null || clock.GetTimestamp() >= _expiresAt)
                return Task.FromResult<StoredValue?>(null);

            var json = withJson ? _value.Json : default;
            return Task.FromResult<StoredValue?>(new(_value.Version, clock.Until(_expiresAt), json));
        }
    }

    public Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (term.Token < _fence)
                throw new StaleTermException(term);

            _fence = term.Token;
            _value = value;
            _expiresAt = value.TimeToLive is { } timeToLive ? clock.After(timeToLive) : long.MaxValue;
            return Task.CompletedTask;
        }
    }
}
