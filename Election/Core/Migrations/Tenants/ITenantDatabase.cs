namespace AspireElection.Migrations;

/// <summary>
/// One tenant's database during one attempt. Disposal closes its idle connections, because a server allows fewer
/// connections than it may have tenants.
/// </summary>
internal interface ITenantDatabase : IAsyncDisposable
{
    /// <summary>The step that would migrate this database if it were the only one.</summary>
    IMigrationStep Step { get; }

    /// <summary>
    /// Whether the tenant step's version covers this database's migrations. If not, a record of that version would
    /// hide a new migration from the next build.
    /// </summary>
    bool IsCoveredByVersion => true;

    /// <summary>Returns a text that is equal for tenants that share a history. It may contain a password.</summary>
    Task<string> LocateAsync(CancellationToken cancellationToken);

    /// <summary>Throws if the step has nothing pending only because it reads another tenant's history.</summary>
    Task ThrowIfHistoryIsSharedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Lets the application's client use the types that the migrations have created.</summary>
    Task ReloadTypesAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
