using System.Globalization;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A simulated Redis that implements the commands the store uses and has no election logic. The store and its scripts
/// are the real ones.
/// </summary>
internal sealed class SimulatedRedis : Server
{
    private readonly List<RedisClient> _clients = [];
    private RedisData _data;

    public SimulatedRedis(History history, double rate)
        : base(history, rate) => _data = CreateData();

    public override long? RemainingLease(Term term)
    {
        var leaseKey = Key(RedisKeys.LeaseScriptKeys(term.Election)[0]);
        return _data.Execute("GET", [leaseKey]) is string held && held == $"{term.Token}:{term.Candidate}" &&
            _data.ExpiryOf(leaseKey) * 1000 - Microseconds is > 0 and var left
            ? InTrueTime(left * TimeSpan.TicksPerMicrosecond)
            : null;
    }

    public override IElectionStore CreateClient(Connection connection)
    {
        var client = new RedisClient(this, connection);
        _clients.Add(client);
        var store = new RedisStore(client.Multiplexer, connection.Host.Clock);
        return History.Plan.StoreHasNoTimeouts
            ? new InterceptedStore(store) { OnRenew = RenewWithoutTimeoutAsync }
            : store;
    }

    public override void Wipe() => LoseData("wiped", notified: false);

    public override void OnDisconnected(Connection connection)
    {
        foreach (var client in _clients.Where(c => c.Connection == connection))
            client.Subscriptions.ClearActive();
        if (!connection.Host.IsAlive)
            _clients.RemoveAll(c => c.Connection == connection);
    }

    /// <summary>Runs one of the Redis store's Lua scripts and reports its effect to the invariant checkers.</summary>
    public object? Run(RedisScript script, string[] keys, string[] arguments)
    {
        var result = ScriptRunner.ForCurrentThread.Run(script.Text, _data, keys, arguments);
        if (script == RedisScript.Acquire && result is object[] and ["granted", string token, _])
        {
            var known = arguments[5].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseInteger).ToArray();
            History.OnGranted(arguments[1], ParseInteger(token), known);
        }
        else if (script == RedisScript.Release && result is 1L)
        {
            History.OnReleased(ParseInteger(arguments[2]));
        }
        else if (script == RedisScript.Write && result is 1L && arguments is [_, _, var key, _, _, var value])
        {
            var candidate = LeaseState.ParseCandidateId(arguments[1]);
            var term = new Term(History.Election, candidate, ParseInteger(arguments[0]));
            History.OnLedgerWrite(term, key, value);
        }

        return result;
    }

    public object? Execute(string command, params string[] args) => _data.Execute(command, args);

    protected override void OnStopped(bool losesData)
    {
        foreach (var client in _clients)
            client.Subscriptions.ClearActive();
        if (losesData)
            LoseData("restarted empty", notified: true);
    }

    private void LoseData(string cause, bool notified)
    {
        History.RecordStateLoss(cause, notified, losesTerm: true);
        _data = CreateData();
        History.OnLedgerLost();
    }

    private RedisData CreateData() => new(() => Microseconds, Publish);

    private long Publish(string channel, string message)
    {
        var receivers = 0L;
        foreach (var client in _clients)
        {
            if (!client.Subscriptions.Contains(channel))
                continue;
            receivers++;
            client.Connection.Notify(() => client.OnMessage(channel, message));
        }

        return receivers;
    }

    /// <summary>
    /// Turns a renewal that timed out into one that never completes, so that the candidate must apply its own timeout.
    /// </summary>
    private static async ValueTask<RenewAnswer> RenewWithoutTimeoutAsync(
        Func<ValueTask<RenewAnswer>> renew, CancellationToken cancellationToken)
    {
        try
        {
            return await renew();
        }
        catch (StoreUnavailableException exception) when (exception.InnerException is TimeoutException)
        {
            return await new TaskCompletionSource<RenewAnswer>().Task;
        }
    }

    private static string Key(StackExchange.Redis.RedisKey key) => key!;

    private static long ParseInteger(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
