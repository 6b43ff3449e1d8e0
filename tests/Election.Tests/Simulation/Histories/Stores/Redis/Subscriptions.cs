namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The subscriptions of one connection. Changes are versioned so that they take effect in order even if requests are
/// delayed: a late unsubscribe cannot cancel a newer subscription.
/// </summary>
internal sealed class Subscriptions
{
    private readonly Dictionary<string, int> _wanted = [];
    private readonly Dictionary<string, int> _heard = [];
    private readonly Dictionary<string, int> _versions = [];

    /// <summary>The distinct channels that the client has requested.</summary>
    public IEnumerable<string> Wanted => _wanted.Keys;

    /// <summary>Whether the server has any subscription for this connection.</summary>
    public bool Any => _heard.Count > 0;

    public bool Contains(string name) => _heard.ContainsKey(name);

    /// <summary>Drops the server-side subscriptions after the connection has closed.</summary>
    public void Forget() => _heard.Clear();

    /// <summary>Adds a subscriber on the client and returns the action to run on the server.</summary>
    public Func<bool> Want(string name)
    {
        _wanted[name] = _wanted.GetValueOrDefault(name) + 1;
        return Listen(name);
    }

    public Func<bool> Listen(string name)
    {
        var version = Next(name);
        return () =>
        {
            _heard[name] = Math.Max(_heard.GetValueOrDefault(name), version);
            return true;
        };
    }

    /// <summary>
    /// Removes a subscriber on the client. Returns the action to run on the server, or null if other subscribers
    /// remain.
    /// </summary>
    public Func<bool>? Drop(string name)
    {
        if (_wanted[name] > 1)
        {
            _wanted[name]--;
            return null;
        }

        _wanted.Remove(name);
        var version = Next(name);
        return () => _heard.GetValueOrDefault(name) < version && _heard.Remove(name);
    }

    private int Next(string name) => _versions[name] = _versions.GetValueOrDefault(name) + 1;
}
