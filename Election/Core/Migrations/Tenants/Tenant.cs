using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>What this process knows about one tenant of one step. It changes under the lock of its set.</summary>
internal sealed class Tenant(string key)
{
    private volatile TenantState _state;

    public string Key => key;

    /// <summary>A mark from after the call of the source that has first returned the key.</summary>
    public long FoundMark { get; } = TenantKeys.CreateMark();

    public TenantState State { get => _state; set => _state = value; }

    /// <summary>Whether work may use the tenant's database.</summary>
    public bool IsMigrated => State is TenantState.Recorded or TenantState.Verified;

    /// <summary>Whether a call of <see cref="ILeaderElection.EnsureMigratedAsync"/> has returned for it.</summary>
    public bool IsEnsured { get; set; }

    /// <summary>Whether the application's client may have loaded the database's types before a migration.</summary>
    public bool MayHaveStaleTypes { get; set; }

    /// <summary>The latest attempt, which never fails.</summary>
    public Task Attempt { get; set; } = Task.CompletedTask;

    /// <summary>How the last attempt has failed, or null unless the state is <c>Failed</c>.</summary>
    public TenantFailure? Failure { get; set; }
}

internal enum TenantState
{
    Unknown,

    /// <summary>A check has found that the database lacks a migration, whatever the store says.</summary>
    Pending,

    /// <summary>The store has this build's record, and this process has not opened the database.</summary>
    Recorded,

    /// <summary>The database was up to date during the life of this process.</summary>
    Verified,
    Failed,
}

/// <summary>The failure of a tenant's last attempt.</summary>
/// <param name="Exception">What the attempt has thrown, or null if it was made by another process.</param>
/// <param name="Error">The message for display.</param>
/// <param name="Count">The number of this process's consecutive failures.</param>
/// <param name="At">The timestamp of the failure.</param>
internal sealed record TenantFailure(Exception? Exception, string Error, int Count, long At)
{
    private static readonly JobRetry Retry = new() { MaxDelay = TimeSpan.FromSeconds(30) };
    private static readonly JobRetry RetryForCaller = new() { MaxDelay = TimeSpan.FromSeconds(5) };

    /// <summary>A failure that the tenant's record shows.</summary>
    public static TenantFailure Recorded { get; } =
        new(Exception: null, "an attempt of another process has failed, and is being repeated", Count: 0, At: 0);

    public bool IsRetryDue(TimeProvider clock) => HasWaited(Retry, clock);

    /// <summary>Requests notice a repair sooner, but must not keep the tenant's tables locked with retries.</summary>
    public bool MayCallerRetry(TimeProvider clock) => HasWaited(RetryForCaller, clock);

    private bool HasWaited(JobRetry retry, TimeProvider clock) =>
        Count == 0 || clock.GetElapsedTime(At) >= retry.GetDelay(Count);
}
