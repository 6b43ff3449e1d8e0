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
/// own connection, and the client may have reconnected in the meantime, even to a promoted server. Each confirmation
/// round therefore writes before WAIT and compares replication IDs. Concurrent callers share a round, because WAIT
/// blocks the commands behind it.
/// </remarks>
internal sealed class ReplicaConfirmation(RedisCalls calls, TimeProvider clock, int replicas) : IConnectionListener
{
    private static readonly ConditionalWeakTable<IConnectionMultiplexer, ConcurrentDictionary<int, ReplicaConfirmation>>
        Shared = [];

    private readonly Lock _lock = new();
    private Round? _current;
    private Round? _next;
    private volatile string? _replicationId;

    /// <summary>
    /// Returns the replica confirmation that all stores of a Redis client share. Each election has a separate store.
    /// </summary>
    public static ReplicaConfirmation For(
        IConnectionMultiplexer connection, RedisCalls calls, TimeProvider clock, int replicas) =>
        Shared.GetValue(connection, static _ => new())
            .GetOrAdd(replicas, n => new ReplicaConfirmation(calls, clock, n));

    /// <summary>
    /// Returns the replication ID that a subsequent write belongs to, unless the server is replaced first.
    /// </summary>
    public async ValueTask<string> GetReplicationIdAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _replicationId ??= (await calls.ExecuteAsync(InfoAsync, timeout, cancellationToken)).ReplicationId;

    /// <summary>Completes when all replicas have every write that the server has acknowledged so far.</summary>
    /// <param name="replicationId">The result of <see cref="GetReplicationIdAsync"/> before the write.</param>
    /// <param name="timeout">How long to wait for the replicas.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">The writes could not be confirmed.</exception>
    public async ValueTask ConfirmAsync(string replicationId, TimeSpan timeout, CancellationToken cancellationToken)
    {
        RoundResult result;
        try
        {
            result = await Join(timeout).WaitAsync(timeout, clock, cancellationToken);
        }
        catch (TimeoutException exception)
        {
            throw calls.UnconfirmedError(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"did not report the offsets of its replicas within {timeout.TotalMilliseconds:0} ms"),
                exception);
        }

        var (before, after) = result;
        _replicationId = after.ReplicationId;
        if (!after.IsPrimary || before.ReplicationId != replicationId || after.ReplicationId != replicationId)
            throw calls.UnconfirmedError("was restarted or replaced before its replicas confirmed a write; retrying");
        var confirmed = after.CountAt(before.Offset);
        if (confirmed < replicas || confirmed < after.ReplicaOffsets.Count)
        {
            throw calls.UnconfirmedError(
                $"replicated a write to only {confirmed} of {Math.Max(replicas, after.ReplicaOffsets.Count)} replicas; "
                + "start the others, or correct ConfirmByReplicas");
        }
    }

    public void OnConnectionLost() => _replicationId = null;

    public void OnConnectionRestored() => _replicationId = null;

    /// <summary>
    /// Joins the next round of replica confirmation, because the current one may have started before the caller's
    /// write.
    /// </summary>
    private Task<RoundResult> Join(TimeSpan timeout)
    {
        Round attempt;
        lock (_lock)
        {
            attempt = _next ??= new Round();
            attempt.Timeout = attempt.Timeout < timeout ? attempt.Timeout : timeout;
            if (_current is not null)
                return attempt.Completion.Task;
            AdvanceRound();
        }

        _ = RunAsync(attempt);
        return attempt.Completion.Task;
    }

    private void AdvanceRound() => (_current, _next) = (_next, null);

    private async Task RunAsync(Round? attempt)
    {
        while (attempt is not null)
        {
            try
            {
                attempt.Completion.SetResult(await QueryReplicasAsync(attempt.Timeout!.Value));
            }
            catch (Exception exception)
            {
                // Only the callers of this round of replica confirmation fail. Later rounds still run.
                attempt.Completion.SetException(exception);
                _ = attempt.Completion.Task.Exception;
            }

            lock (_lock)
            {
                AdvanceRound();
                attempt = _current;
            }
        }
    }

    private ValueTask<RoundResult> QueryReplicasAsync(TimeSpan timeout)
    {
        // Leave half of the timeout for the round trip. WAIT treats a timeout of 0 as infinite.
        var wait = Math.Max(1, (long)(timeout.TotalMilliseconds / 2));
        return calls.ExecuteAsync(
            async db =>
            {
                var before = InfoAsync(db);
                var mark = db.ExecuteAsync("SET", RedisKeys.Confirmed, "1", "EX", 60);
                var waited = db.ExecuteAsync("WAIT", replicas, wait);
                var after = InfoAsync(db);
                await Task.WhenAll(before, mark, waited, after);
                return new RoundResult(await before, await after);
            },
            timeout,
            CancellationToken.None);
    }

    /// <summary>
    /// Runs INFO in a script, because a client without <c>allowAdmin</c> (the default) refuses to send it directly.
    /// </summary>
    private static async Task<ReplicationState> InfoAsync(RedisTarget db) => ReplicationState.Parse(
        (string?)await db.ExecuteAsync("EVAL", "return redis.call('INFO', 'replication')", 0) ?? string.Empty);

    private sealed record RoundResult(ReplicationState Before, ReplicationState After);

    private sealed class Round
    {
        public TaskCompletionSource<RoundResult> Completion { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan? Timeout { get; set; }
    }
}
