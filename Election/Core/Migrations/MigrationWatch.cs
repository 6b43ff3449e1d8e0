using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Reads the migration record until this build's migrations have succeeded on any node. If work of this node needs
/// them, it gives the leader time to start them, and then queues for the lease: the leader may be of another build.
/// </summary>
internal sealed class MigrationWatch(Candidate node, Migrator migrator, TypeReloader types)
{
    private static readonly TimeSpan EagerInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The recorded success may be of a database that was since replaced, and is migrated again now.</summary>
    private static readonly TimeSpan MinWatchTime = TimeSpan.FromMinutes(1);

    private volatile bool _isNeeded;
    private bool _hasSeenLeader;
    private long? _leadersTurnEndsAt;

    private TimeProvider Clock => node.Context.Clock;

    private bool IsPending => migrator.State == MigrationState.Pending;

    private TimeSpan LeadersTurn
    {
        get
        {
            // A test may never choose a leader.
            if (StoreCapabilities.Of(node.Store).IsLedByTest)
                return TimeSpan.Zero;

            // The first election of a cold start can be slow, and its winner will migrate.
            return TimeSpan.FromSeconds(_hasSeenLeader ? 4 : 20);
        }
    }

    public void OnNeeded() => _isNeeded = true;

    /// <summary>The first read also creates the store's database, without which no leader could be elected.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var idlePolls = new Backoff(EagerInterval, node.Context.Times.RetryPeriod, node.Context.Random);
        var mayEndAt = Clock.After(MinWatchTime);
        MigrationRecord? previous = null;
        // Once the migrator has started, it reads the record itself.
        while (!migrator.HasStarted)
        {
            var record = await ReadAsync(stopping);
            if (previous is not null && record.Own.State?.LastSuccess != previous.Own.State?.LastSuccess)
                await types.ReloadAsync();

            var isRunning = record.Job.State?.Status == LeaderJobStatus.Running;
            if (!IsPending && !isRunning && Clock.GetTimestamp() >= mayEndAt)
                return;

            if (IsPending && HasLeadersTurnEnded() && _isNeeded)
                migrator.Start(MigrationState.Migrated);

            previous = IsPending ? null : record;
            var isExpectedSoon = IsPending && (_isNeeded || isRunning);
            await Task.Delay(isExpectedSoon ? EagerInterval : idlePolls.Next(), Clock, stopping);
        }
    }

    private async Task<MigrationRecord> ReadAsync(CancellationToken stopping)
    {
        using var untraced = Untraced.StartRequest();
        return await migrator.Reader.ReadAsync(null, stopping);
    }

    /// <summary>At a common start, the turn begins again when the first leader is elected.</summary>
    private bool HasLeadersTurnEnded()
    {
        var isFirstLeader = !_hasSeenLeader && node.Leader is not null;
        _hasSeenLeader |= isFirstLeader;
        if (_leadersTurnEndsAt is null || isFirstLeader)
            _leadersTurnEndsAt = Clock.After(LeadersTurn);

        return Clock.GetTimestamp() >= _leadersTurnEndsAt;
    }
}
