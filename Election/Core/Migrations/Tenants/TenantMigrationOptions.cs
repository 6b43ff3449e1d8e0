namespace AspireElection.Jobs;

/// <summary>The options of a step that migrates each tenant's database.</summary>
public sealed class TenantMigrationOptions
{
    /// <summary>
    /// Gets or sets how many tenants may fail without holding the start of a new build. They are retried, and the
    /// health is Degraded meanwhile. Set it only if each request first calls
    /// <see cref="ILeaderElection.EnsureMigratedAsync"/>, because those tenants have the old schema. The default is 0.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public int MaxBrokenTenants
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value, nameof(MaxBrokenTenants));
            field = value;
        }
    }

    /// <summary>
    /// Gets or sets how many tenants a node migrates concurrently, apart from those for which
    /// <see cref="ILeaderElection.EnsureMigratedAsync"/> is called. The default is 8.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is less than 1.</exception>
    public int MaxConcurrency
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1, nameof(MaxConcurrency));
            field = value;
        }
    } = 8;
}
