using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Represents a primary server from its start to its shutdown. It counts as replaced when a connection reaches a server
/// with a different start time.
/// </summary>
internal sealed class Primary(string serverStart, PrimaryLocator locator, TimeProvider clock)
{
    private static readonly TimeSpan MaxProbeDelay = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string ServerStart => serverStart;

    /// <summary>The host in the connection string through which this server was last reached.</summary>
    public string Host { get; set; } = "";

    /// <summary>The start time of the server that this one replaced.</summary>
    public string? PredecessorStart { get; init; }

    /// <summary>Whether the last attempt to connect to this server failed.</summary>
    public bool IsUnreachable { get; set; }

    public Task Replaced => _replaced.Task;

    /// <summary>The error for calls that are still using this server, or null until the server is replaced.</summary>
    public Exception? Failure => Replaced.IsCompleted
        ? new NpgsqlException("the server was restarted or another became the primary; reconnecting")
        : null;

    public void MarkReplaced() => _replaced.TrySetResult();

    /// <summary>
    /// Waits for a call to this server, and fails as soon as the server is replaced. Npgsql's own timeouts are too slow
    /// for a failover: after the command timeout, it waits again for the unresponsive server to accept a cancellation.
    /// </summary>
    /// <param name="call">The database call, which must have a timeout.</param>
    /// <param name="expected">How long the call may legitimately block in the server.</param>
    /// <param name="probeDelay">How much longer the call may take before the store probes for a new primary.</param>
    public async Task WaitAsync(Task call, TimeSpan expected, TimeSpan probeDelay)
    {
        var either = Task.WhenAny(call, Replaced);
        Task<bool>? probe = null;
        for (var limit = expected + probeDelay; !await either.CompletesWithinAsync(limit, clock); limit = probeDelay)
        {
            // If the server accepts connections, it is only slow, and frequent probes would add to its load.
            if (probe is { IsCompleted: true } && await probe && probeDelay < MaxProbeDelay)
                probeDelay *= 2;
            probe = locator.ProbeAsync(probeDelay);
        }

        if (!call.IsCompleted)
        {
            _ = IgnoreAsync(call);
            throw Failure!;
        }

        await call;
    }

    private static async Task IgnoreAsync(Task call) =>
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
