namespace AspireElection.Tests.Histories;

/// <summary>The server side of one PostgreSQL session.</summary>
internal sealed class Backend(int pid, SessionClient client)
{
    public int Pid => pid;

    public SessionClient Client => client;

    /// <summary>
    /// The advisory lock key on which other sessions wait for this session. It changes whenever the session releases
    /// its last lease.
    /// </summary>
    public long Holder { get; set; } = pid * 1_000_000L;

    public bool IsOpen { get; set; } = true;

    /// <summary>The idle timeout in ticks of the server's clock, or 0 for none.</summary>
    public long IdleTimeout { get; set; }

    public long IdleSince { get; set; }

    /// <summary>When the server next checks the session's idle timeout, by the server's clock.</summary>
    public long NextIdleCheckAt { get; set; } = long.MaxValue;

    /// <summary>Aborts the running statement. Null if none is running; while one is, the session is not idle.</summary>
    public Action? AbortStatement { get; set; }

    /// <summary>The time until which the session's statements are slow.</summary>
    public long SlowUntil { get; set; }
}
