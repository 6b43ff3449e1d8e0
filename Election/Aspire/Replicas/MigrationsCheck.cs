using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Resources;

/// <summary>
/// Keeps a project unhealthy until its migrations have succeeded. It covers nothing else, because <c>WaitFor</c> needs
/// a healthy resource.
/// </summary>
internal sealed class MigrationsCheck(TimeProvider clock) : IHealthCheck
{
    /// <summary>A project without the package never connects, and must not hold back its dependents.</summary>
    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(45);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, string?> _pending = [];
    private HealthCheckResult? _last;
    private long? _firstCheckAt;

    /// <summary>A project that starts again may have new migrations.</summary>
    public void OnStarting()
    {
        lock (_gate)
            (_last, _firstCheckAt) = (_pending.Count > 0 ? _last : null, null);
    }

    public void OnReported(string replica, string? pending)
    {
        lock (_gate)
        {
            _pending[replica] = pending;
            _last = _pending.Values.Min() is { } reason
                ? HealthCheckResult.Unhealthy(reason)
                : HealthCheckResult.Healthy();
        }
    }

    /// <summary>The result stays, because the replica may be at a breakpoint in its migrations.</summary>
    public void OnDisconnected(string replica)
    {
        lock (_gate)
            _pending.Remove(replica);
    }

    /// <summary>Aspire calls this only while a replica is running.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var hasTime = clock.GetElapsedTime(_firstCheckAt ??= clock.GetTimestamp()) < ConnectTime;
            return Task.FromResult(_last ?? new(
                hasTime ? HealthStatus.Unhealthy : HealthStatus.Healthy,
                "No replica has connected to the AppHost, so its migrations are unknown."));
        }
    }
}
