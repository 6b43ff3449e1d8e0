using AspireElection.Migrations;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Ends a wait for a job that would hang a test. A test can choose a leader only after its host has started, and nobody
/// repairs its database.
/// </summary>
internal sealed class TestWaitLimit(Candidate node, WorkloadController controller, WorkDefinition job)
{
    private static readonly TimeSpan MaxTimeToMigrate = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxTimeWithoutLeader = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private TimeProvider Clock => node.Context.Clock;

    private bool AwaitsMigrations => controller.Workload.Migrator is { } migrator &&
        (job == migrator.Slot.Definition || migrator.State == MigrationState.Pending);

    private bool CannotBeLed => controller.Startup is { IsPending: true } && controller.LeaderTerm is null;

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

    /// <summary>Returns why the wait must end, or null when it has ended by itself.</summary>
    private async Task<string?> WatchAsync(Task waiting)
    {
        var startedAt = Clock.GetTimestamp();
        var leaderlessSince = startedAt;
        while (!await waiting.CompletesWithinAsync(CheckInterval, Clock))
        {
            var error = AwaitsMigrations ? controller.Workload.Migrator!.LastError : null;
            if (error is not null && Clock.GetElapsedTime(startedAt) >= MaxTimeToMigrate)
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
