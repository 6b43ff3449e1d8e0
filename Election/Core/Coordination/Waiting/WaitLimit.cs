using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Ends a wait for a job that would hang. Some stores elect only once the host listens, a test can choose a leader only
/// after its host has started, and nothing repairs a test's database.
/// </summary>
internal sealed class WaitLimit(Candidate node, WorkDefinition job)
{
    private static readonly TimeSpan MaxTimeToMigrate = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxTimeWithoutLeader = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxTimeUntilStarting = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxTimeUntilStarted = TimeSpan.FromSeconds(33);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private TimeProvider Clock => node.Context.Clock;

    private NodeHost Host => node.Context.Host;

    private StoreCapabilities Store => StoreCapabilities.Of(node.Store);

    private Migrator? Migrator => node.Work.Workload.Migrator;

    private bool AwaitsMigrations =>
        Migrator is { } migrator && (job == migrator.Slot.Definition || migrator.State == MigrationState.Pending);

    private bool AwaitsListener => Store.NeedsListener && Host.IsPending;

    private bool CannotBeLed => Store.IsLedByTest && Host.IsPending && node.Work.LeaderTerm is null;

    public async Task RunAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = wait(abandon.Token);
        if (await WatchAsync(waiting) is { } reason)
        {
            await abandon.CancelAsync();
            throw new InvalidOperationException(reason);
        }

        await waiting;
    }

    /// <summary>Returns why the wait must end, or null if it has ended or needs no limit.</summary>
    private async Task<string?> WatchAsync(Task waiting)
    {
        var startedAt = Clock.GetTimestamp();
        var leaderlessSince = startedAt;
        while ((AwaitsListener || Store.IsLedByTest) && !await waiting.CompletesWithinAsync(CheckInterval, Clock))
        {
            var elapsed = Clock.GetElapsedTime(startedAt);
            // The application may be starting the host while it waits for a job.
            if (AwaitsListener && elapsed >= (Host.HasBegunToStart ? MaxTimeUntilStarted : MaxTimeUntilStarting))
                return $"Election '{node.Election}' uses the {node.Store.Kind} store, which cannot elect until the " +
                    $"host listens. Call {nameof(Candidate.WaitForJobAsync)} after 'await app.StartAsync()', and " +
                    "then 'await app.WaitForShutdownAsync()'.";

            var error = AwaitsMigrations && Store.IsLedByTest ? Migrator!.LastError : null;
            if (error is not null && elapsed >= MaxTimeToMigrate)
                return $"The migrations of election '{node.Election}' failed: {error}";

            if (AwaitsMigrations || !CannotBeLed)
                leaderlessSince = Clock.GetTimestamp();

            if (Clock.GetElapsedTime(leaderlessSince) >= MaxTimeWithoutLeader)
                return $"The job '{job.Name}' of election '{node.Election}' is awaited before the host has started, " +
                    "but no node leads until the test calls LeadAsync. Skip the wait in tests " +
                    "through an application setting.";
        }

        return null;
    }
}
