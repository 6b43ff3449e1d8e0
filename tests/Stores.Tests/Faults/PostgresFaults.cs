using AspireElection.Faults.Harness;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Faults;

/// <summary>Faults specific to PostgreSQL.</summary>
internal static class PostgresFaults
{
    private static readonly string OfSeat =
        $"locktype = 'advisory' AND (classid::bigint << 32 | objid::bigint) = {SeatKey.OfOlder(Ground.Election)}";

    public const string CutOffAndTerminated = "leader cut off, and its session ended by an administrator";

    public static IEnumerable<Fault> All =>
    [
        new("leader's session ended by an administrator", ["postgres"], (_, _) => Bounds.AtOnce, TerminatedAsync) { Weight = 3 },
        new(CutOffAndTerminated, ["postgres"], (_, _) => Bounds.AtOnce, CutOffAndTerminatedAsync),
        new("connection limit reached", ["postgres"], (_, lease) => Bounds.ServerBack(lease), ConnectionLimitAsync),
        new("waiters frozen ahead of a live one", ["postgres"], (_, _) => Bounds.DeadWaiters, WaitersFrozenAsync) { EndsLeader = true },
        new("waiters dead ahead of a live one", ["postgres"], (_, _) => Bounds.DeadWaiters, WaitersDeadAsync) { EndsLeader = true },
        new("heartbeats blocked by a row lock of somebody else", ["postgres"], (_, lease) => Bounds.OneLease(lease), RowLockAsync),
    ];

    private static async Task TerminatedAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.SessionEndOverlap);
        await On(strike).AskAsync<long>($"SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE granted AND {OfSeat}");
        var heardBy = (await strike.NextTermAsync(at)).Start + Bounds.SessionEnded;
        // As with every other bound, measured scheduling delay does not count against the old leader.
        await Strike.WaitUntilAsync(heardBy);
        strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.SessionEndOverlap + Lateness.Excused(at, heardBy));
    }

    private static async Task CutOffAndTerminatedAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        if (strike.Cluster.Ground.EndsWithConnection)
            strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.Trust);
        strike.Leader.Proxy.BlackHole();
        await On(strike).AskAsync<long>($"SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE granted AND {OfSeat}");
        await strike.NextTermAsync(at);
        await Strike.WaitUntilAsync(at + strike.Lease);
        strike.Leader.Proxy.Heal();
    }

    private static async Task ConnectionLimitAsync(Strike strike)
    {
        var at = RunClock.Now;
        strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.SessionEndOverlap);
        await On(strike).AskAsync<object>($"ALTER ROLE {PostgresGround.Role} CONNECTION LIMIT 0; SELECT 1");
        await On(strike).AskAsync<long>($"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '{PostgresGround.Role}'");
        var refused = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 2);
        strike.NobodyLongerThanTrust(refused);
        var lifted = RunClock.Now;
        await On(strike).AskAsync<object>($"ALTER ROLE {PostgresGround.Role} CONNECTION LIMIT -1; SELECT 1");
        await strike.NextTermAsync(lifted);
    }

    private static async Task WaitersFrozenAsync(Strike strike)
    {
        foreach (var ahead in await AllButLastAsync(strike))
            ahead.Process.Freeze();
        await strike.NextTermAsync(strike.Leader.Process.Kill());
    }

    /// <summary>Kills the waiters without the server noticing, by black-holing their connections first.</summary>
    private static async Task WaitersDeadAsync(Strike strike)
    {
        foreach (var ahead in await AllButLastAsync(strike))
        {
            ahead.Proxy.BlackHole();
            ahead.Process.Kill();
        }

        await strike.NextTermAsync(strike.Leader.Process.Kill());
    }

    private static async Task RowLockAsync(Strike strike)
    {
        await using var connection = await On(strike).Admin.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var rows = new NpgsqlCommand("SELECT * FROM node_records FOR UPDATE", connection, transaction);
        await rows.ExecuteNonQueryAsync();
        await Strike.WaitAsync(strike.Lease * 4);
        await strike.SameTermAsync();
        await transaction.RollbackAsync();
        await strike.SameTermAsync();
    }

    /// <summary>Returns the waiting candidates, except for the lowest-ranked one.</summary>
    private static async Task<IReadOnlyList<Node>> AllButLastAsync(Strike strike)
    {
        await Wait.UntilAsync(
            async () => await On(strike).AskAsync<long>("SELECT count(*) FROM election_waiters") >= strike.Followers.Count, "all followers are waiting", strike.Cluster.Text, strike.Lease * 10);

        return [.. strike.Followers.OrderBy(f => f.NodeId, StringComparer.Ordinal).SkipLast(1)];
    }

    private static PostgresGround On(Strike strike) => (PostgresGround)strike.Cluster.Ground;
}
