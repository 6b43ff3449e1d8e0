using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>The lease of the side election under which a process migrates. It has one user at a time.</summary>
/// <param name="name">The name of the migration election.</param>
/// <param name="node">The candidate in the main election.</param>
/// <param name="options">The options of the candidate in the main election.</param>
internal sealed class MigrationLease(string name, CandidateCore node, ElectionOptions options)
{
    private CandidateCore? _candidate;
    private CancellationTokenRegistration _whenStopping;
    private volatile Leadership? _granted;
    private volatile Task _run = Task.CompletedTask;

    public string Name => name;

    /// <summary>The term in which a run may begin, or null.</summary>
    public Leadership? Held => _granted is { IsTrusted: true, StopReason: null } held ? held : null;

    /// <summary>Why the store is unavailable to the campaign, or null.</summary>
    public string? StoreError => _candidate?.Context.Health.Error;

    /// <summary>Why this node does not hold the lease that it is acquiring, or null.</summary>
    public string? Obstacle
    {
        get
        {
            if (_candidate is null || Held is not null)
                return null;

            return _candidate.Loop.Observer.OtherLeader is { } holder
                ? $"{holder.NodeId} holds the migration lease"
                : "this node is acquiring the migration lease";
        }
    }

    /// <inheritdoc cref="SideElection.NameOf"/>
    public static string NameOf(string election, Func<string, bool>? isTaken = null) =>
        SideElection.NameOf(election, SideElection.Migrations, isTaken);

    /// <summary>Campaigns until <see cref="ReleaseAsync"/> is called. Idempotent.</summary>
    /// <param name="wake">Set when the lease is granted.</param>
    /// <param name="stopping">Ends the term, even while the loop is blocked by the application's logger.</param>
    public void Acquire(WakeSignal wake, CancellationToken stopping)
    {
        if (_candidate is not null)
            return;

        var candidate = _candidate = CreateCandidate();
        candidate.Loop.AddWork(async leadership =>
        {
            _granted = leadership;
            wake.Set();
            await candidate.Context.Clock.PauseAsync(Timeout.InfiniteTimeSpan, leadership.Stopping);
            await _run;
        });
        candidate.Lifetime.TryStart();
        _whenStopping = stopping.UnsafeRegister(_ => candidate.Lifetime.StopAsync(), null);
    }

    /// <summary>Begins a run in the term that is <see cref="Held"/>. A stop waits until it is recorded.</summary>
    public async Task<T> RunAsync<T>(Func<RunningCode, Task<T>> run)
    {
        // A stop that finds no run to wait for has ended the term, so the run must be published before it begins.
        var ended = new TaskCompletionSource();
        _run = ended.Task;
        using var whenEnded = new Undo(ended.SetResult);
        return await run(_candidate!.Context.Code);
    }

    public async Task ReleaseAsync()
    {
        if (_candidate is not { } candidate)
            return;

        _candidate = null;
        _whenStopping.Unregister();
        await candidate.Lifetime.StopAsync();
    }

    /// <summary>The candidate has neither the application's callbacks nor its work or priority.</summary>
    private CandidateCore CreateCandidate()
    {
        var context = node.Context;
        var migrationOptions = SideCandidateOptions.Of(node);
        migrationOptions.InstanceId = options.InstanceId;
        var logger = new WarningsOnlyLogger(context.Logger);
        var candidate = new CandidateCore(
            name, context.Store, migrationOptions, logger, context.Runtime, CandidatePurpose.Migrations);
        candidate.Context.Backup = context.Backup;
        candidate.Context.Host = context.Host;
        return candidate;
    }
}
