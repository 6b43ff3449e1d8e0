using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Connects to the first suitable host. Npgsql waits out its whole timeout on an unresponsive host before it tries the
/// next; here the next host is tried concurrently after a short delay.
/// </summary>
internal static class HostRace
{
    /// <param name="hosts">The hosts in order of preference.</param>
    /// <param name="connect">Connects to one host, and throws if it is unsuitable.</param>
    /// <param name="delay">How long a host may take before the next one is tried too.</param>
    /// <param name="clock">Measures the delay before the next host is tried.</param>
    /// <param name="createException">Creates the exception to throw when every host has failed.</param>
    /// <param name="cancellationToken">Cancels all connection attempts.</param>
    public static async Task<HostConnection> RunAsync(
        IReadOnlyList<string> hosts,
        Func<string, CancellationToken, Task<HostConnection>> connect,
        TimeSpan delay,
        TimeProvider clock,
        Func<IReadOnlyDictionary<string, Exception>, Exception> createException,
        CancellationToken cancellationToken)
    {
        Queue<string> untried = new(hosts);
        Dictionary<Task<HostConnection>, string> pending = [];
        Dictionary<string, Exception> failures = [];
        // The CancellationTokenSource is never disposed, because pending connection attempts keep using its token.
        var abandoned = new CancellationTokenSource();
        try
        {
            while (failures.Count < hosts.Count)
            {
                if (untried.TryDequeue(out var host))
                    pending.Add(connect(host, abandoned.Token), host);
                var first = Task.WhenAny(pending.Keys);
                if (!await first.CompletesWithinAsync(delay, clock, cancellationToken))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    // A standby may be promoted while the old primary is still unresponsive.
                    if (untried.Count == 0)
                        untried = new(hosts.Except(pending.Values));
                    continue;
                }

                var attempt = await first;
                pending.Remove(attempt, out host);
                if (attempt.IsCompletedSuccessfully)
                    return await attempt;
                failures[host!] = attempt.Exception?.InnerException ?? new TimeoutException();
            }

            throw createException(failures);
        }
        finally
        {
            if (pending.Count > 0)
                _ = abandoned.CancelAsync();
            foreach (var attempt in pending.Keys)
                _ = CloseAsync(attempt);
        }
    }

    private static async Task CloseAsync(Task<HostConnection> attempt)
    {
        try
        {
            await (await attempt).Connection.DisposeAsync();
        }
        catch (Exception)
        {
            // This connection attempt was abandoned, so its failure no longer matters.
        }
    }
}

/// <param name="Host">The host in the connection string that was reached.</param>
/// <param name="Connection">The open connection.</param>
/// <param name="ServerStart">The server's start time, which identifies it behind proxies and DNS names.</param>
/// <param name="Timeline">
/// The WAL timeline, which orders the primaries of a cluster. Empty if there is only one host.
/// </param>
internal sealed record HostConnection(string Host, NpgsqlConnection Connection, string ServerStart, string Timeline);
