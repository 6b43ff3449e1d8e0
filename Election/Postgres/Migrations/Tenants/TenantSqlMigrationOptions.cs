using Npgsql;

namespace AspireElection.Jobs;

/// <summary>The options of one call of <c>AddTenantSqlMigrations</c>.</summary>
public sealed class TenantSqlMigrationOptions
{
    /// <inheritdoc cref="TenantMigrationOptions.MaxBrokenTenants"/>
    public int MaxBrokenTenants { get => Tenants.MaxBrokenTenants; set => Tenants.MaxBrokenTenants = value; }

    /// <inheritdoc cref="TenantMigrationOptions.MaxConcurrency"/>
    public int MaxConcurrency { get => Tenants.MaxConcurrency; set => Tenants.MaxConcurrency = value; }

    /// <inheritdoc cref="SqlMigrationOptions.AllowLateFiles"/>
    public bool AllowLateFiles { get => Files.AllowLateFiles; set => Files.AllowLateFiles = value; }

    /// <inheritdoc cref="SqlMigrationOptions.IgnoredSubfolders"/>
    public ICollection<string> IgnoredSubfolders => Files.IgnoredSubfolders;

    /// <summary>
    /// Gets or sets a function that configures the data source through which a key is migrated, as with a password
    /// provider. It receives a separate scope, the key and the builder.
    /// </summary>
    public Action<IServiceProvider, string, NpgsqlDataSourceBuilder>? ConfigureDataSource { get; set; }

    internal TenantMigrationOptions Tenants { get; } = new();

    internal SqlMigrationOptions Files { get; } = new();
}
