using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>One wait of a replica without a usable copy, for the value that the leader loads.</summary>
internal sealed class LeaderWait<T>(CacheContext<T> cache, CacheCheck<T> check)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly long _endsAt = cache.Clock.After(cache.Definition.Options.ReadTimeout);
    private long _startExpectedBy;

    /// <summary>How long Redis may take to respond, and the leader to start a run.</summary>
    public static TimeSpan Patience { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Completes when the replica has a copy, from any source.</summary>
    public Task<WarmCacheEntry<T>> Arrival { get; } = cache.Copy.WhenUsableAsync();

    /// <summary>Why the replica has to load for itself, or null if the wait has ended with a value.</summary>
    public string? Obstacle { get; private set; }

    private bool HasTimedOut => cache.Clock.GetTimestamp() >= _endsAt;

    private string Limit => FormattableString.Invariant(
        $"the cache's ReadTimeout of {cache.Definition.Options.ReadTimeout.TotalSeconds:0.###} s");

    /// <param name="migrated">Completes when the migrations have succeeded, before which no load may start.</param>
    /// <param name="last">What is known of the shared value so far.</param>
    /// <exception cref="TimeoutException">The migrations did not succeed in time.</exception>
    public async Task RunAsync(Task migrated, CheckResult last)
    {
        _startExpectedBy = cache.Clock.After(Patience);
        var checking = check.RunAsync();
        while (!await Arrival.CompletesWithinAsync(PollInterval, cache.Clock, cache.Stopping))
        {
            cache.Stopping.ThrowIfCancellationRequested();
            // A check that hangs must not extend the wait.
            if (checking.IsCompleted)
            {
                last = await checking;
                checking = check.RunAsync();
            }

            if (last.Run == RunOutlook.Running || !migrated.IsCompleted)
                _startExpectedBy = cache.Clock.After(Patience);

            if (!migrated.IsCompleted)
            {
                ThrowIfTimedOut();
                continue;
            }

            await migrated;
            Obstacle = FindObstacle(last);
            if (Obstacle is not null)
                return;
        }
    }

    private string? FindObstacle(CheckResult last)
    {
        if (last.Obstacle is { } obstacle)
            return obstacle;

        if (HasTimedOut)
            return $"the leader has not loaded it within {Limit}";

        if (cache.Clock.GetTimestamp() < _startExpectedBy)
            return null;

        return cache.Node.Leader is { } leader
            ? $"the leader, {leader.NodeId}, has not started the job. Its build may not have it"
            : "there is no leader";
    }

    private void ThrowIfTimedOut()
    {
        if (!HasTimedOut)
            return;

        var cause = cache.Job.MigrationError ?? cache.Node.StoreError ?? "they are still running, or no node runs them";
        throw new TimeoutException(
            $"The cache '{cache.Name}' has no value, and cannot be loaded before the migrations of election " +
            $"'{cache.Election}'. They have not succeeded within {Limit}: {cause}");
    }
}
