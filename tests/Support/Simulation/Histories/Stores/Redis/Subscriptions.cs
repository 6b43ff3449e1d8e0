namespace AspireElection.Tests.Histories;

/// <summary>
/// The Redis Pub/Sub subscriptions of one connection. Changes are versioned so that they take effect in order even if
/// requests are delayed: a late unsubscribe cannot cancel a newer subscription.
/// </summary>
internal sealed class Subscriptions
{
    private readonly Dictionary<string, int> _requested = [];
    private readonly Dictionary<string, int> _active = [];
    private readonly Dictionary<string, int> _versions = [];

    /// <summary>The distinct Pub/Sub channels to which the client has requested a subscription.</summary>
    public IEnumerable<string> Requested => _requested.Keys;

    /// <summary>Whether the server has any subscription for this connection.</summary>
    public bool Any => _active.Count > 0;

    public bool Contains(string name) => _active.ContainsKey(name);

    /// <summary>Drops the server-side subscriptions after the connection has closed.</summary>
    public void ClearActive() => _active.Clear();

    /// <summary>Adds a subscriber on the client and returns the action to run on the server.</summary>
    public Func<bool> Subscribe(string name)
    {
        _requested[name] = _requested.GetValueOrDefault(name) + 1;
        return CreateSubscribeAction(name);
    }

    public Func<bool> CreateSubscribeAction(string name)
    {
        var version = NextVersion(name);
        return () =>
        {
            _active[name] = Math.Max(_active.GetValueOrDefault(name), version);
            return true;
        };
    }

    /// <summary>
    /// Removes a subscriber on the client. Returns the action to run on the server, or null if other subscribers
    /// remain.
    /// </summary>
    public Func<bool>? Unsubscribe(string name)
    {
        if (_requested[name] > 1)
        {
            _requested[name]--;
            return null;
        }

        _requested.Remove(name);
        var version = NextVersion(name);
        return () => _active.GetValueOrDefault(name) < version && _active.Remove(name);
    }

    private int NextVersion(string name) => _versions[name] = _versions.GetValueOrDefault(name) + 1;
}
