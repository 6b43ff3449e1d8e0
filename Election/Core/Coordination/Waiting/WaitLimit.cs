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
    private static readonly TimeSpan MaxTimeOfFailuresOnTestElection = TimeSpan.FromSeconds(20);

    /// <summary>Allows for six attempts, because not every error of a starting database shows an outage.</summary>
    private static readonly TimeSpan MaxTimeOfFailures = TimeSpan.FromSeconds(32);

    /// <summary>Allows for a server that a test has just started in a container.</summary>
    private static readonly TimeSpan MaxTimeOfOutage = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan MaxTimeWithoutLeader = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxTimeUntilStarting = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxTimeUntilStarted = TimeSpan.FromSeconds(33);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly long _startedAt = node.Context.Clock.GetTimestamp();
    private bool? _isUnderTest;
    private long? _failingSince;
    private long? _outageSince;
    private long? _leaderlessSince;

    private TimeProvider Clock => node.Context.Clock;

    private NodeHost Host => node.Context.Host;

    private StoreCapabilities Store => StoreCapabilities.Of(node.Store);

    private Migrator? Migrator => node.Work.Workload.Migrator;

    private bool AwaitsMigrations =>
        Migrator is { } migrator && (job == migrator.Slot.Definition || migrator.IsPending);

    private bool IsInTest => Store.IsLedByTest || (Host.IsPending && (_isUnderTest ??= Host.IsUnderTest()));

    private bool CannotBeLed => Store.IsLedByTest && Host.IsPending && node.Work.LeaderTerm is null;

    public async Task RunAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = wait(abandon.Token);
        while (Host.IsPending || Store.IsLedByTest)
        {
            if (await waiting.CompletesWithinAsync(CheckInterval, Clock, CancellationToken.None))
                break;

            if ((CheckEnvironment() ?? CheckListener() ?? CheckMigrations() ?? CheckLeader()) is { } reason)
            {
                await abandon.CancelAsync();
                throw new InvalidOperationException(reason);
            }
        }

        await waiting;
        if (CheckEnvironment() is { } conflict)
            throw new InvalidOperationException(conflict);
    }

    /// <summary>What another environment has recorded must not let this application start.</summary>
    private string? CheckEnvironment() => Host.IsPending ? node.Context.Environment?.Conflict : null;

    private string? CheckListener()
    {
        // The application may be starting the host while it waits for a job.
        var limit = Host.HasBegunToStart ? MaxTimeUntilStarted : MaxTimeUntilStarting;
        if (!Store.NeedsListener || !Host.IsPending || Clock.GetElapsedTime(_startedAt) < limit)
            return null;

        return $"Election '{node.Election}' uses the {node.Store.Kind} store, which cannot elect until the host " +
            $"listens. Call {nameof(Candidate.WaitForJobAsync)} after 'await app.StartAsync()', and then " +
            "'await app.WaitForShutdownAsync()'.";
    }

    private string? CheckMigrations()
    {
        if (!AwaitsMigrations)
            return null;

        var failure = Migrator!.LastFailure;
        var error = failure?.Error ?? node.StoreError;
        // A test that has replaced its store starts no server.
        var isFailing = failure is not null && (!failure.IsOutage || Store.IsLedByTest);
        // An outage between two failures does not restart this time, or an unstable store would hide a broken step.
        var failingFor = Measure(isFailing || _failingSince is not null, ref _failingSince);
        var limit = Store.IsLedByTest ? MaxTimeOfFailuresOnTestElection : MaxTimeOfFailures;
        var hasKeptFailing = isFailing && failingFor >= limit;
        var hasLongOutage = Measure(error is not null, ref _outageSince) >= MaxTimeOfOutage;
        // The attempt that is running may succeed.
        var mustEnd = (hasKeptFailing || hasLongOutage) && !Migrator.Slot.IsBusy && IsInTest;
        return mustEnd ? $"The migrations of election '{node.Election}' failed: {error}" : null;
    }

    private string? CheckLeader()
    {
        if (Measure(CannotBeLed && !AwaitsMigrations, ref _leaderlessSince) < MaxTimeWithoutLeader)
            return null;

        return $"The job '{job.Name}' of election '{node.Election}' is awaited before the host has started, but no " +
            "node leads until the test calls LeadAsync. Skip the wait in tests through an application setting.";
    }

    /// <summary>Returns for how long a condition has held without interruption.</summary>
    private TimeSpan Measure(bool holds, ref long? since)
    {
        since = holds ? since ?? Clock.GetTimestamp() : null;
        return since is { } start ? Clock.GetElapsedTime(start) : TimeSpan.Zero;
    }
}
