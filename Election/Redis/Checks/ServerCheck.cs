using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Refuses the servers of a client if they are unsafe, and remembers the result between requests.</summary>
/// <remarks>
/// A new connection can reach another server, so requests wait for a new check after a reconnect, and also after a
/// refusal. An operator can reconfigure a server too, so an accepted one is checked again in the background.
/// </remarks>
internal sealed class ServerCheck
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private static readonly ConditionalWeakTable<
        IConnectionMultiplexer, ConcurrentDictionary<(int Database, ServerRules Rules), ServerCheck>> Shared = [];

    private readonly Lock _lock = new();
    private readonly IConnectionMultiplexer _client;
    private readonly int _database;
    private readonly ServerRules _rules;
    private readonly TimeProvider _clock;
    private TaskCompletionSource<string?>? _latest;
    private long _startedAt;
    private volatile bool _isAccepted;
    private volatile string? _problem;

    private ServerCheck(IConnectionMultiplexer client, int database, ServerRules rules, TimeProvider clock)
    {
        _client = client;
        _database = database;
        _rules = rules;
        _clock = clock;
    }

    /// <summary>Returns the check that all users of a client's database share.</summary>
    public static ServerCheck For(IConnectionMultiplexer client, int database, ServerRules rules, TimeProvider clock) =>
        Shared.GetValue(client, Watch).GetOrAdd((database, rules), _ => new(client, database, rules, clock));

    /// <summary>Completes when the servers are accepted. If they do not respond, throws the client's error.</summary>
    /// <exception cref="StoreUnavailableException">The servers are refused.</exception>
    public async Task VerifyAsync()
    {
        var check = StartIfDue();
        if (!_isAccepted && await check is { } problem)
            throw RedisErrors.Unsuitable(_client, problem);
    }

    public bool IsConnected => _client.IsConnected;

    /// <inheritdoc cref="StartCheck"/>
    public Task VerifyIfConnectedAsync(CancellationToken cancellationToken) =>
        _client.IsConnected ? VerifyAsync().AbandonOn(cancellationToken) : Task.CompletedTask;

    /// <summary>Applies the last result, for a request that must not wait.</summary>
    /// <exception cref="StoreUnavailableException">The servers are refused.</exception>
    public void ThrowIfRefused()
    {
        _ = StartIfDue();
        if (_problem is { } problem)
            throw RedisErrors.Unsuitable(_client, problem);
    }

    /// <summary>This handler precedes those of the stores, so that their reaction to a reconnect is checked.</summary>
    private static ConcurrentDictionary<(int, ServerRules), ServerCheck> Watch(IConnectionMultiplexer client)
    {
        ConcurrentDictionary<(int, ServerRules), ServerCheck> checks = [];
        client.ConnectionRestored += (_, _) =>
        {
            foreach (var check in checks.Values)
                check.OnReconnected();
        };
        return checks;
    }

    private Task<string?> StartIfDue()
    {
        TaskCompletionSource<string?> check;
        lock (_lock)
        {
            if (_latest is not null && _clock.GetElapsedTime(_startedAt) < LifetimeOf(_latest.Task))
                return _latest.Task;

            check = _latest = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _startedAt = _clock.GetTimestamp();
        }

        _ = DetachedTask.Start(() => RunAsync(check));
        return check.Task;
    }

    /// <summary>A pending check is replaced too, because the application's client may have no timeout.</summary>
    private TimeSpan LifetimeOf(Task check)
    {
        if (_isAccepted)
            return Interval;

        return check.IsCompleted ? TimeSpan.Zero : RequestTimeout.Max;
    }

    private async Task RunAsync(TaskCompletionSource<string?> check)
    {
        try
        {
            var problem = await FindProblemAsync();
            lock (_lock)
            {
                if (_latest == check)
                {
                    _problem = problem;
                    _isAccepted = problem is null;
                }
            }

            check.SetResult(problem);
        }
        catch (Exception exception)
        {
            check.SetException(exception);
            // No caller awaits a check in the background.
            _ = check.Task.Exception;
        }
    }

    private async Task<string?> FindProblemAsync()
    {
        using var untraced = Untraced.StartRequest();
        var problem = await DatabaseSelection.FindProblemAsync(_client, _database);
        if (problem is not null || _rules == ServerRules.Database)
            return problem;

        var primaries = await Primaries.ReadAsync(_client, _clock);
        problem = Primaries.FindIndependent(_client, primaries);
        if (problem is not null || _rules == ServerRules.OnePrimary)
            return problem;

        return Primaries.FindEvicting(_client, primaries);
    }

    private void OnReconnected()
    {
        lock (_lock)
        {
            _latest = null;
            _isAccepted = false;
        }
    }
}
