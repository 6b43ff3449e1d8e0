using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Waits until every replica has a write, so that whichever replica is promoted shows the lease as held.
/// </summary>
/// <remarks>
/// WAIT only prompts the replicas to acknowledge; their offsets are read from INFO. WAIT covers the last write on its
/// own connection, and the client may have reconnected in the meantime, even to a promoted server. Each round therefore
/// writes before WAIT and compares replication IDs. Concurrent callers share a round, because WAIT blocks the commands
/// behind it.
/// </remarks>
internal sealed class ReplicaConfirmation(RedisCalls calls, TimeProvider clock, int replicas) : IConnectionListener
{
    private static readonly ConditionalWeakTable<IConnectionMultiplexer, ConcurrentDictionary<int, ReplicaConfirmation>> Shared = [];

    private readonly Lock _gate = new();
    private Round? _underWay;
    private Round? _next;
    private volatile string? _history;

    /// <summary>Returns the instance that all stores of a client share. Each election has a separate store.</summary>
    public static ReplicaConfirmation Of(IConnectionMultiplexer connection, RedisCalls calls, TimeProvider clock, int replicas) =>
        Shared.GetValue(connection, static _ => new()).GetOrAdd(replicas, n => new ReplicaConfirmation(calls, clock, n));

    /// <summary>
    /// Returns the replication ID that a subsequent write belongs to, unless the server is replaced first.
    /// </summary>
    public async ValueTask<string> HistoryAsync(TimeSpan bound, CancellationToken cancellationToken) =>
        _history ??= (await calls.AskAsync(InfoAsync, bound, cancellationToken)).History;

    /// <summary>Completes when all replicas have every write that the server has acknowledged so far.</summary>
    /// <param name="history">The result of <see cref="HistoryAsync"/> before the write.</param>
    /// <param name="bound">How long to wait.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">The writes could not be confirmed.</exception>
    public async ValueTask ConfirmAsync(string history, TimeSpan bound, CancellationToken cancellationToken)
    {
        Found found;
        try
        {
            found = await Join(bound).WaitAsync(bound, clock, cancellationToken);
        }
        catch (TimeoutException exception)
        {
            throw calls.Unconfirmed(
                string.Create(CultureInfo.InvariantCulture, $"did not report the offsets of its replicas within {bound.TotalMilliseconds:0} ms"), exception);
        }

        var (before, after) = found;
        _history = after.History;
        if (!after.IsPrimary || before.History != history || after.History != history)
            throw calls.Unconfirmed("was restarted or replaced before its replicas confirmed a write; retrying");
        var have = after.CountAt(before.Offset);
        if (have < replicas || have < after.Replicas.Count)
        {
            throw calls.Unconfirmed(
                $"replicated a write to only {have} of {Math.Max(replicas, after.Replicas.Count)} replicas; "
                + "start the others, or correct ConfirmByReplicas");
        }
    }

    public void ConnectionBroke() => _history = null;

    public void ConnectionCameBack() => _history = null;

    /// <summary>Joins the next round, because the current one may have started before the caller's write.</summary>
    private Task<Found> Join(TimeSpan bound)
    {
        Round round;
        lock (_gate)
        {
            round = _next ??= new Round();
            round.Bound = round.Bound < bound ? round.Bound : bound;
            if (_underWay is not null)
                return round.Ended.Task;
            Begin();
        }

        _ = RunAsync(round);
        return round.Ended.Task;
    }

    private void Begin() => (_underWay, _next) = (_next, null);

    private async Task RunAsync(Round? round)
    {
        while (round is not null)
        {
            try
            {
                round.Ended.SetResult(await AskAsync(round.Bound!.Value));
            }
            catch (Exception exception)
            {
                // Only the callers of this round fail. Later rounds still run.
                round.Ended.SetException(exception);
                _ = round.Ended.Task.Exception;
            }

            lock (_gate)
            {
                Begin();
                round = _underWay;
            }
        }
    }

    private ValueTask<Found> AskAsync(TimeSpan bound)
    {
        // Leave half of the timeout for the round trip. WAIT treats a timeout of 0 as infinite.
        var wait = Math.Max(1, (long)(bound.TotalMilliseconds / 2));
        return calls.AskAsync(
            async db =>
            {
                var before = InfoAsync(db);
                var mark = db.ExecuteAsync("SET", RedisKeys.Confirmed, "1", "EX", 60);
                var waited = db.ExecuteAsync("WAIT", replicas, wait);
                var after = InfoAsync(db);
                await Task.WhenAll(before, mark, waited, after);
                return new Found(await before, await after);
            },
            bound,
            CancellationToken.None);
    }

    /// <summary>
    /// Runs INFO in a script, because a client without <c>allowAdmin</c> (the default) refuses to send it directly.
    /// </summary>
    private static async Task<ReplicationState> InfoAsync(RedisTarget db) => ReplicationState.Parse(
        (string?)await db.ExecuteAsync("EVAL", "return redis.call('INFO', 'replication')", 0) ?? string.Empty);

    private sealed record Found(ReplicationState Before, ReplicationState After);

    private sealed class Round
    {
        public TaskCompletionSource<Found> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan? Bound { get; set; }
    }
}
