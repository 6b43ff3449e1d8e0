using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Tests whether a server isolates a running script from other connections.</summary>
/// <remarks>
/// Garnet does not report <c>--lua-transaction-mode</c> in INFO or CONFIG GET. One connection runs a script that sets
/// a key, waits and deletes the key, while another connection reads the key. The probe opens dedicated connections, so
/// that the script does not delay the application's commands.
/// </remarks>
internal static class AtomicityProbe
{
    /// <summary>
    /// A stalled server thread can make one read miss the probe key, so the atomicity probe must pass several times.
    /// </summary>
    private const int RequiredPasses = 3;

    private const string ReadTime = "local time = redis.call('TIME') return time[1] * 1000000 + time[2]";

    private static readonly TimeSpan MinHold = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(1600);

    private enum Outcome
    {
        Isolated,
        Visible,
        Inconclusive,
    }

    /// <summary>Returns whether the server runs Lua scripts atomically.</summary>
    /// <exception cref="StoreUnavailableException">The atomicity probe failed or was inconclusive.</exception>
    public static async Task<bool> RunAsync(IConnectionMultiplexer connection, RedisKey key, TimeProvider clock)
    {
        var options = connection.CopyOptions();
        options.AsyncTimeout = (int)RequestTimeout.Max.TotalMilliseconds;
        try
        {
            await using var writer = await ConnectionMultiplexer.ConnectAsync(options);
            await using var reader = await ConnectionMultiplexer.ConnectAsync(options);
            var (writes, turn) = (writer.GetDatabase(), key.Append("turn"));
            var hasTurn = await WaitForTurnAsync(writes, turn, clock);
            var outcome = await RunUntilConclusiveAsync(writes, reader.GetDatabase(), key, clock);
            // KeyDeleteAsync would send UNLINK, which the documented permissions lack.
            if (hasTurn)
                await writes.ExecuteAsync("DEL", turn);
            if (outcome != Outcome.Inconclusive)
                return outcome == Outcome.Isolated;
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            throw Unverified(connection, RedisErrors.Quote(exception, connection), exception);
        }

        throw Unverified(connection, "it did not serve a second connection in time", null);
    }

    /// <summary>
    /// The script occupies a server thread, so nodes that probe concurrently can leave none for each other's reads. The
    /// result does not depend on the turn, and a node that does not get one probes regardless.
    /// </summary>
    private static async Task<bool> WaitForTurnAsync(IDatabase database, RedisKey turn, TimeProvider clock)
    {
        var deadline = clock.After(RequestTimeout.Max);
        while (!await database.StringSetAsync(turn, 1, RequestTimeout.Max, When.NotExists))
        {
            if (clock.GetTimestamp() >= deadline)
                return false;
            await Task.Delay(MinHold, clock);
        }

        return true;
    }

    private static async Task<Outcome> RunUntilConclusiveAsync(
        IDatabase writer, IDatabase reader, RedisKey key, TimeProvider clock)
    {
        var (hold, passes) = (MinHold, 0);
        while (hold <= MaxHold)
        {
            var outcome = await RunOnceAsync(writer, reader, key.Append(Guid.NewGuid().ToString("N")), hold, clock);
            if (outcome == Outcome.Inconclusive)
                hold *= 2;
            else if (outcome == Outcome.Visible || ++passes == RequiredPasses)
                return outcome;
        }

        return Outcome.Inconclusive;
    }

    private static async Task<Outcome> RunOnceAsync(
        IDatabase writer, IDatabase reader, RedisKey key, TimeSpan hold, TimeProvider clock)
    {
        var microseconds = (long)hold.TotalMicroseconds;
        var holding = writer.EvaluateAsync(RedisScript.HoldKey, [key], [microseconds]);
        await Task.Delay(hold / 5, clock);
        // The ":time" key only routes the request to the cluster server that holds the probe key.
        var time = reader.ExecuteAsync("EVAL", ReadTime, 1, key.Append(":time"));
        var value = reader.StringGetAsync(key);
        await Task.WhenAll(holding, time, value);
        if (!(await value).IsNull)
            return Outcome.Visible;
        // A missing probe key proves that scripts are isolated only if the read arrived while the script was running.
        var readAfter = (long)await time - (long)await holding;
        return readAfter > 0 && readAfter < microseconds / 2 ? Outcome.Isolated : Outcome.Inconclusive;
    }

    private static StoreUnavailableException Unverified(
        IConnectionMultiplexer connection, string reason, Exception? exception) => RedisErrors.Unavailable(
            connection,
            $"is a Garnet server, and the check that it runs with {RedisErrors.GarnetFlags} failed ({reason}); "
            + "the check needs two additional connections",
            exception);
}
