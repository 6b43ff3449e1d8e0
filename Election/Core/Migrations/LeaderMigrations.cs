using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Handles migrations on the leader: starts them if no caller has, resigns if they fail, and mirrors their success to
/// the main ledger. A handover never waits for it.
/// </summary>
internal sealed class LeaderMigrations(CandidateCore node, Migrator migrator)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a leader with failing migrations keeps its term if no build has a recorded success.</summary>
    private static readonly TimeSpan FirstDeploymentGrace = TimeSpan.FromSeconds(30);

    private ElectionContext Context => node.Context;

    public Task StartAsync(Leadership leadership)
    {
        migrator.Verify();
        _ = MonitorAsync(leadership);
        return Task.CompletedTask;
    }

    private async Task MonitorAsync(Leadership leadership)
    {
        try
        {
            while (!await migrator.Migrated.CompletesWithinAsync(CheckInterval, Context.Clock, leadership.Stopping))
            {
                leadership.Stopping.ThrowIfCancellationRequested();
                var hasFailed = migrator.LastError is not null;
                if (hasFailed && node.Loop.HasOtherCandidate && await ShouldYieldAsync(leadership))
                {
                    await YieldAsync();
                    return;
                }
            }

            await leadership.WaitUnlessStoppingAsync(migrator.Settled);
            var record = await ReadAsync(leadership);
            await MirrorStepsAsync(leadership, record);
            await MirrorAsync(leadership, record);
        }
        catch (OperationCanceledException)
        {
            // The term has ended.
        }
    }

    private async Task<MigrationRecord> ReadAsync(Leadership leadership)
    {
        while (true)
        {
            try
            {
                return await migrator.ReadAsync(leadership.Stopping);
            }
            catch (Exception)
            {
                // The candidate reports the outage, which ends the term if it lasts.
                await Task.Delay(Context.Times.RetryPeriod, Context.Clock, leadership.Stopping);
            }
        }
    }

    /// <summary>
    /// Whether a leader whose migrations failed should yield. On a first deployment all candidates have the same
    /// migrations, so a change of leader would not help. But a store that has lost its data looks the same, and then a
    /// follower of the previous build could work.
    /// </summary>
    private async Task<bool> ShouldYieldAsync(Leadership leadership)
    {
        var record = await ReadAsync(leadership);
        if (record.Job.Versions.Count == 0)
            return leadership.Age >= FirstDeploymentGrace;

        return !record.Job.Versions.Contains(migrator.Version);
    }

    /// <summary>Yields leadership until the migrator, which keeps retrying, succeeds.</summary>
    private async Task YieldAsync()
    {
        using var recovered = new CancellationTokenSource();
        await Task.WhenAny(
            node.YieldLeadershipAsync("its migrations failed", Timeout.InfiniteTimeSpan, recovered.Token),
            migrator.Migrated);
        await recovered.CancelAsync();
    }

    /// <summary>
    /// Copies the successes of the versioned steps to the main ledger, so that the next replica does not repeat them
    /// after the store has lost its data. A failure is only logged, and the next term tries again.
    /// </summary>
    private async Task MirrorStepsAsync(Leadership leadership, MigrationRecord record)
    {
        if (migrator.VersionedSteps.IsEmpty)
            return;

        try
        {
            await migrator.VersionedSteps.CarryOver().WriteAsync(record.MainSteps, migrator.Work.Ledger, leadership);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            if (leadership.IsTrusted)
                ElectionLog.JobStateNotWritten(Context.Logger, MigrationJob.JobName, Context.Election, exception);
        }
    }

    /// <summary>
    /// Copies the migrations' success to the main ledger. After the store has lost its data, nothing else records that
    /// success again, so an observer or a node on standby would wait forever. On the quorum store, the copy can also be
    /// the only record that a node can read. A failure is only logged, and the next term tries again.
    /// </summary>
    private Task MirrorAsync(Leadership leadership, MigrationRecord record)
    {
        if (record.Main.State is { Status: LeaderJobStatus.Done } mirrored && mirrored.DoneVersion == migrator.Version)
            return Task.CompletedTask;
        var work = migrator.Slot.Definition;
        var state = (record.Job.State ?? work.InitialState).AsDone(migrator.Version);
        RecordEntry[] entries = [new("", state.ToJson())];
        return new RecordWriter(work.Name, new(migrator.Work, leadership), null, new(), () => entries).TryWriteAsync();
    }
}
