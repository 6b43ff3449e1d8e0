using System.Collections.Concurrent;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>Reloads the list of database types that one client of the application keeps.</summary>
internal delegate Task TypeReload(CancellationToken cancellationToken);

/// <summary>
/// Lets the application's clients use the types that a migration has created. Npgsql reads the server's types once,
/// with its first connection, which may be before the migration.
/// </summary>
internal sealed class TypeReloader(
    ElectionContext context, IReadOnlyList<TypeReload> clients, CancellationToken stopping)
{
    /// <summary>The database may be unavailable, and the work that waits may not need it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AttemptLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<TypeReload, bool> _isUnresponsive = [];
    private int _latestRound;
    private bool _hasWarned;

    /// <summary>Waits briefly for one attempt per client. Never throws; retries continue in the background.</summary>
    public Task ReloadAsync()
    {
        var round = Interlocked.Increment(ref _latestRound);
        return Task.WhenAll(clients.Select(client => WaitForReloadAsync(client, round)));
    }

    /// <summary>A client that does not respond delays only one round.</summary>
    private async Task WaitForReloadAsync(TypeReload client, int round)
    {
        var attempt = ReloadAsync(client, round);
        if (!_isUnresponsive.GetValueOrDefault(client))
            _isUnresponsive[client] = !await attempt.CompletesWithinAsync(MaxWait, context.Clock, stopping);
    }

    private async Task ReloadAsync(TypeReload client, int round)
    {
        if (!await TryReloadAsync(client))
            _ = DetachedTask.Start(() => RetryAsync(client, round));
    }

    private async Task RetryAsync(TypeReload client, int round)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(1), MaxRetryDelay, context.Random);
        do
        {
            await context.Clock.PauseAsync(backoff.Next(), stopping);
            // A later round has its own retries.
            if (stopping.IsCancellationRequested || Volatile.Read(ref _latestRound) != round)
                return;
        }
        while (!await TryReloadAsync(client));
    }

    private async Task<bool> TryReloadAsync(TypeReload client)
    {
        using var untraced = Untraced.Start("types");
        using var limit = new CancellationTokenSource(AttemptLimit, context.Clock);
        try
        {
            // Creating a client runs application code, which may block.
            await context.Threads.StartLongRunning(() => client(limit.Token));
            _isUnresponsive[client] = false;
            return true;
        }
        catch (Exception exception)
        {
            if (!stopping.IsCancellationRequested && !Interlocked.Exchange(ref _hasWarned, true))
                JobLog.TypesNotReloaded(context.Logger, context.Election, NpgsqlTypes.Describe(exception));

            return false;
        }
    }
}
