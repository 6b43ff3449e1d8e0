using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Reads the migration record until this build's migrations have succeeded on any node. If work of this node needs
/// them, it gives the leader time to start them, but not forever: the leader may be of another build.
/// </summary>
internal sealed class MigrationWatch(MigrationContext context)
{
    private static readonly TimeSpan EagerInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The recorded success may be of a database that was since replaced, and is migrated again now.</summary>
    private static readonly TimeSpan MinWatchTime = TimeSpan.FromMinutes(1);

    private volatile bool _isNeeded;
    private bool _hasSeenLeader;
    private long? _leadersTurnEndsAt;

    private CandidateCore Node => context.Node;

    private TimeProvider Clock => Node.Context.Clock;

    private bool IsPending => context.Progress.State == MigrationState.Pending;

    private TimeSpan LeadersTurn
    {
        get
        {
            // A test may never choose a leader.
            if (StoreCapabilities.Of(Node.Context.Store).IsLedByTest)
                return TimeSpan.Zero;

            // The first election of a cold start can be slow, and its winner will migrate.
            return TimeSpan.FromSeconds(_hasSeenLeader ? 4 : 20);
        }
    }

    public void OnNeeded() => _isNeeded = true;

    /// <summary>The first read also creates the store's database, without which no leader could be elected.</summary>
    /// <param name="migrating">Completes when this node begins to migrate, and so reads the record anyway.</param>
    /// <param name="stopping">Canceled when the node stops.</param>
    /// <returns>True if this node must begin to migrate.</returns>
    public async Task<bool> RunAsync(Task migrating, CancellationToken stopping)
    {
        var idlePolls = new Backoff(EagerInterval, Node.Context.Times.RetryPeriod, Node.Context.Random);
        var mayEndAt = Clock.After(MinWatchTime);
        MigrationRecord? previous = null;
        while (!migrating.IsCompleted)
        {
            var record = await ReadAsync(stopping);
            if (previous is not null && record.Own.State?.LastSuccess != previous.Own.State?.LastSuccess)
                await context.Types.ReloadAsync();

            var isRunning = record.Job.State?.Status == LeaderJobStatus.Running;
            if (!IsPending && !isRunning && Clock.GetTimestamp() >= mayEndAt)
                return false;

            if (IsPending && HasLeadersTurnEnded() && _isNeeded)
                return true;

            previous = IsPending ? null : record;
            var isExpectedSoon = IsPending && (_isNeeded || isRunning);
            await Task.Delay(isExpectedSoon ? EagerInterval : idlePolls.Next(), Clock, stopping);
        }

        return false;
    }

    private async Task<MigrationRecord> ReadAsync(CancellationToken stopping)
    {
        using var untraced = Untraced.StartRequest();
        return await context.Reader.ReadAsync(null, stopping);
    }

    /// <summary>At a common start, the turn begins again when the first leader is elected.</summary>
    private bool HasLeadersTurnEnded()
    {
        var isFirstLeader = !_hasSeenLeader && Node.Leader is not null;
        _hasSeenLeader |= isFirstLeader;
        if (_leadersTurnEndsAt is null || isFirstLeader)
            _leadersTurnEndsAt = Clock.After(LeadersTurn);

        return Clock.GetTimestamp() >= _leadersTurnEndsAt;
    }
}
