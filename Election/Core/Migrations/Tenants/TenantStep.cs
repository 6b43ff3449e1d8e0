using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Calls the application's source of tenants within a time limit, and returns its validated keys.</summary>
/// <param name="node">The context of the main election.</param>
/// <param name="onCalled">Receives the application's task, which may outlast the limit.</param>
/// <param name="cancellationToken">Cancels the call.</param>
internal delegate Task<IReadOnlySet<string>> TenantSource(
    ElectionContext node, Action<Task> onCalled, CancellationToken cancellationToken);

/// <summary>A step that runs another step once for each key that the application's source returns.</summary>
/// <param name="name">What the step migrates.</param>
/// <param name="version">Identifies the migrations that this build would apply to each tenant.</param>
/// <param name="source">The application's key source.</param>
/// <param name="open">Creates the client of a key's database, without connecting. It may block.</param>
/// <param name="options">The step's options.</param>
internal sealed class TenantStep(
    string name,
    string version,
    TenantSource source,
    Func<string, ITenantDatabase> open,
    TenantMigrationOptions options) : IMigrationStep
{
    public string Name => name;

    public string Version => version;

    public string? VersionedName => null;

    public string? SkipReason => null;

    public TenantSource Source => source;

    public TenantMigrationOptions Options => options;

    /// <summary>Set by <see cref="TenantMigrations"/>, because a step is created before its node.</summary>
    public TenantPass Pass { private get; set; } = null!;

    /// <summary>Compares a key's model with its migrations, without connecting. Null without a model.</summary>
    public Func<string, string?>? CompareModel { get; init; }

    public ITenantDatabase Open(string key) => open(key);

    public Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) => Pass.IsUpToDateAsync(cancellationToken);

    public Task AllowRetryAsync(CancellationToken cancellationToken) => Pass.RepeatAllAsync(cancellationToken);

    public string? ReportMismatch()
    {
        try
        {
            return CompareModel is not null && Pass.FindMigratedKey() is { } key ? CompareModel(key) : null;
        }
        catch (Exception)
        {
            // The application's function has failed for that key, which the tenant's first use reports.
            return null;
        }
    }

    public Task RunAsync(JobContext context, CancellationToken cancellationToken) =>
        Pass.RunAsync(context, cancellationToken);
}
