namespace AspireElection.Migrations;

/// <summary>The <see cref="MigrationState"/> of this process, and the only place in which it becomes ready.</summary>
internal sealed class MigrationProgress(TypeReloader types, NodeLifetime lifetime)
{
    private readonly TaskCompletionSource _migrated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _verified = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mustVerify = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hostReleased = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The state that this process needs. A leader and a waiting caller check the database.</summary>
    public MigrationState Goal => MustVerify.IsCompleted ? MigrationState.Verified : MigrationState.Migrated;

    /// <summary>Completes when the goal becomes <see cref="MigrationState.Verified"/>.</summary>
    public Task MustVerify => _mustVerify.Task;

    public MigrationState State
    {
        get
        {
            if (Verified.IsCompletedSuccessfully)
                return MigrationState.Verified;

            return Migrated.IsCompleted ? MigrationState.Migrated : MigrationState.Pending;
        }
    }

    /// <summary>Completes when the state is at least <see cref="MigrationState.Migrated"/>.</summary>
    public Task Migrated => _migrated.Task;

    /// <summary>Completes in the state <see cref="MigrationState.Verified"/>, or fails if the migrator ends.</summary>
    public Task Verified => _verified.Task;

    /// <summary>Completes if the host may start before <see cref="Verified"/>.</summary>
    public Task HostReleased => _hostReleased.Task;

    /// <summary>Makes what the migrations have created usable, and then releases whatever waits for them.</summary>
    public async Task AdvanceAsync(MigrationState state)
    {
        await types.ReloadAsync();
        lifetime.OnMigrated();
        _migrated.TrySetResult();
        if (state == MigrationState.Verified)
            _verified.TrySetResult();
    }

    public void RequireVerification() => _mustVerify.TrySetResult();

    public void ReleaseHost() => _hostReleased.TrySetResult();

    public void Fail(Exception exception) => _verified.TrySetException(exception);

    public void Cancel(CancellationToken stopping) => _verified.TrySetCanceled(stopping);
}
