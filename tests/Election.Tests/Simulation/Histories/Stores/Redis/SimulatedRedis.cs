using System.Globalization;
using AspireElection.Stores.Redis;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A simulated Redis that implements the commands the store uses and has no election logic. The store and its scripts
/// are the real ones.
/// </summary>
internal sealed class SimulatedRedis : Server
{
    private readonly List<RedisClient> _clients = [];
    private RedisData _data;

    public SimulatedRedis(History history, double rate)
        : base(history, rate) => _data = NewData();

    public override long? LeaseLeft(Term term)
    {
        var seat = Key(RedisKeys.Seat(term.Election)[0]);
        return _data.Do("GET", [seat]) is string held && held == $"{term.Token}:{term.Candidate}" && _data.EndOf(seat) * 1000 - Microseconds is > 0 and var left
            ? InTrueTime(left * TimeSpan.TicksPerMicrosecond)
            : null;
    }

    public override IElectionStore NewClient(Connection connection)
    {
        var client = new RedisClient(this, connection);
        _clients.Add(client);
        var store = new RedisStore(client.Multiplexer, connection.Host.Clock);
        return History.Plan.StoreHasNoBounds ? new InterceptedStore(store) { OnRenew = ForEverAsync } : store;
    }

    public override void Wipe() => Forget("wiped", told: false);

    public override void Disconnected(Connection connection)
    {
        foreach (var client in _clients.Where(c => c.Connection == connection))
            client.Subscriptions.Forget();
        if (!connection.Host.IsAlive)
            _clients.RemoveAll(c => c.Connection == connection);
    }

    /// <summary>Runs a script and reports its effect to the checkers.</summary>
    public object? Run(RedisScript script, string[] keys, string[] arguments)
    {
        var answer = ScriptRunner.OfThread.Run(script.Text, _data, keys, arguments);
        if (script == RedisScript.Acquire && answer is object[] and ["granted", string token, _])
        {
            var known = arguments[5].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Whole).ToArray();
            History.Granted(arguments[1], Whole(token), known);
        }
        else if (script == RedisScript.Release && answer is 1L)
        {
            History.Released(Whole(arguments[2]));
        }
        else if (script == RedisScript.Write && answer is 1L)
        {
            History.Recorded(new Term(History.Election, SeatState.Candidate(arguments[1]), Whole(arguments[0])), arguments[2], arguments[3]);
        }

        return answer;
    }

    public object? Do(string command, params string[] with) => _data.Do(command, with);

    protected override void Stopped(bool losesData)
    {
        foreach (var client in _clients)
            client.Subscriptions.Forget();
        if (losesData)
            Forget("restarted empty", told: true);
    }

    private void Forget(string how, bool told)
    {
        History.StoreBrokeItsWord(how, told, losesTerm: true);
        _data = NewData();
        History.Forgot();
    }

    private RedisData NewData() => new(() => Microseconds, Publish);

    private long Publish(string channel, string message)
    {
        var heard = 0L;
        foreach (var client in _clients)
        {
            if (!client.Subscriptions.Contains(channel))
                continue;
            heard++;
            client.Connection.Tell(() => client.Hear(channel, message));
        }

        return heard;
    }

    /// <summary>
    /// Turns a renewal that timed out into one that never completes, so that the core must apply its own timeout.
    /// </summary>
    private static async ValueTask<RenewAnswer> ForEverAsync(Func<ValueTask<RenewAnswer>> renew, CancellationToken cancellationToken)
    {
        try
        {
            return await renew();
        }
        catch (StoreUnavailableException unanswered) when (unanswered.InnerException is TimeoutException)
        {
            return await new TaskCompletionSource<RenewAnswer>().Task;
        }
    }

    private static string Key(StackExchange.Redis.RedisKey key) => key!;

    private static long Whole(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
