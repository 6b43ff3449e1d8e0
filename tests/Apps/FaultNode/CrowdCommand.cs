using System.Globalization;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.FaultNodes;

/// <summary>
/// Hosts many candidates on one store in one process: <c>crowd STORE NAME ELECTIONS CANDIDATES LEASE_MS</c>. It reads
/// commands from standard input (count, members, resign, report, stop) and prints the leadership periods, which the
/// test compares with those of other processes.
/// </summary>
internal sealed class CrowdCommand : IAsyncDisposable
{
    public const string CommandName = "crowd";

    /// <summary>
    /// The environment variable with the server's connection string. The string contains a password, so it must not be
    /// a command-line argument.
    /// </summary>
    public const string ConnectionVariable = "CROWD_CONNECTION";

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(10);

    private readonly IElectionStore _store;
    private readonly List<Candidate> _candidates = [];
    private readonly Dictionary<(string Election, string Node, long Term), (DateTime First, DateTime Last)> _periods =
        [];
    private readonly Dictionary<(string Election, string Node, long Term), LossReason> _lossReasons = [];
    private readonly Lock _gate = new();
    private volatile bool _isDisposed;

    private CrowdCommand(IElectionStore store) => _store = store;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (store, name) = (arguments[0], arguments[1]);
        var (elections, candidates, leaseDuration) =
            (ParseInt(arguments[2]), ParseInt(arguments[3]), TimeSpan.FromMilliseconds(ParseInt(arguments[4])));
        await using var crowd =
            new CrowdCommand(await OpenAsync(store, Environment.GetEnvironmentVariable(ConnectionVariable)!));
        // The Redis client resumes this method on the thread that reads its responses, which the code below would
        // block.
        await Task.Yield();
        for (var election = 0; election < elections; election++)
        {
            for (var number = 0; number < candidates; number++)
            {
                var options = new ElectionOptions { NodeId = $"{name}-{number}", LeaseDuration = leaseDuration };
                options.Callbacks.LostLeadership = crowd.OnLostLeadership;
                crowd._candidates.Add(new Candidate($"load-{election}", crowd._store, options));
            }
        }

        new Thread(crowd.SampleLeaders) { IsBackground = true, Name = "watch" }.Start();
        foreach (var candidate in crowd._candidates)
            await candidate.StartAsync();
        Console.WriteLine("standing");
        while (await Console.In.ReadLineAsync() is { } command && command != "stop")
            await crowd.ExecuteAsync(command);
        await crowd.StopAsync();
        return 0;
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _store.DisposeAsync();
    }

    private static async Task<IElectionStore> OpenAsync(string store, string connection) => store switch
    {
        "redis" => new RedisStore(await ConnectionMultiplexer.ConnectAsync(connection), BootClock.Instance),
        "postgres" => new PostgresStore(connection, BootClock.Instance),
        _ => throw new ArgumentException(
            $"The crowd command does not support the store '{store}'. Use redis or postgres.", nameof(store)),
    };

    private async Task ExecuteAsync(string command)
    {
        switch (command)
        {
            case "count":
                Console.WriteLine($"count {_candidates.Count(c => c.IsLeader)}");
                break;
            case "members":
                Console.WriteLine($"members {_candidates.Min(c => c.Members.Count)}");
                break;
            case "resign":
                await Task.WhenAll(_candidates.Where(c => c.IsLeader).Select(c => c.ResignAsync()));
                Console.WriteLine("resigned");
                break;
            case "report":
                Report();
                break;
        }
    }

    private void OnLostLeadership(Leadership leadership, LossReason reason)
    {
        lock (_gate)
            _lossReasons[(leadership.Term.Election, leadership.Term.Candidate.NodeId, leadership.Token)] = reason;
    }

    private async Task StopAsync()
    {
        await Task.WhenAll(_candidates.Select(c => c.StopAsync()));
        Report();
        Console.WriteLine("stopped");
    }

    private void Report()
    {
        lock (_gate)
        {
            foreach (var (period, (first, last)) in _periods)
            {
                var end = _lossReasons.TryGetValue(period, out var reason) ? $"{reason}" : "leads";
                Console.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"reign {period.Election} {period.Node} {period.Term} {first:O} {last:O} {end}"));
            }
        }

        Console.WriteLine("reported");
    }

    /// <summary>
    /// Polls every candidate. A candidate that reports the same term in two samples was the leader for the whole time
    /// between them.
    /// </summary>
    private void SampleLeaders()
    {
        while (!_isDisposed)
        {
            foreach (var candidate in _candidates)
            {
                // Read the clock before checking leadership, so that the recorded end of a term is never later than the
                // real one.
                var now = DateTime.UtcNow;
                if (candidate.Leadership is not { } leadership)
                    continue;
                lock (_gate)
                {
                    var key = (candidate.Election, candidate.Id.NodeId, leadership.Token);
                    _periods[key] = _periods.TryGetValue(key, out var period)
                        ? (period.First, now)
                        : (DateTime.UtcNow, now);
                }
            }

            Thread.Sleep(SampleInterval);
        }
    }

    private static int ParseInt(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
