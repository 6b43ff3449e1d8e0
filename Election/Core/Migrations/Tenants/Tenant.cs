using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>What this process knows about one tenant of one step. It changes under the lock of its set.</summary>
internal sealed class Tenant(string key)
{
    private volatile TenantState _state;

    public string Key => key;

    public TenantState State { get => _state; set => _state = value; }

    /// <summary>Whether work may use the tenant's database.</summary>
    public bool IsMigrated => State is TenantState.Recorded or TenantState.Verified;

    /// <summary>Whether a call of <see cref="ILeaderElection.EnsureMigratedAsync"/> has returned for it.</summary>
    public bool IsEnsured { get; set; }

    /// <summary>The latest attempt, which never fails.</summary>
    public Task Attempt { get; set; } = Task.CompletedTask;

    /// <summary>How the last attempt has failed, or null unless the state is <c>Failed</c>.</summary>
    public TenantFailure? Failure { get; set; }
}

internal enum TenantState
{
    Unknown,

    /// <summary>The store has this build's record, and this process has not opened the database.</summary>
    Recorded,

    /// <summary>The database was up to date during the life of this process.</summary>
    Verified,
    Failed,
}

/// <summary>The failure of a tenant's last attempt.</summary>
/// <param name="Exception">What the attempt has thrown.</param>
/// <param name="Error">The message for display.</param>
/// <param name="Count">The number of consecutive failures.</param>
/// <param name="At">The timestamp of the failure.</param>
internal sealed record TenantFailure(Exception Exception, string Error, int Count, long At)
{
    private static readonly JobRetry Retry = new() { MaxDelay = TimeSpan.FromSeconds(30) };
    private static readonly JobRetry RetryForCaller = new() { MaxDelay = TimeSpan.FromSeconds(5) };

    public bool IsRetryDue(TimeProvider clock) => clock.GetElapsedTime(At) >= Retry.GetDelay(Count);

    /// <summary>Requests notice a repair sooner, but must not keep the tenant's tables locked with retries.</summary>
    public bool MayCallerRetry(TimeProvider clock) => clock.GetElapsedTime(At) >= RetryForCaller.GetDelay(Count);
}
