namespace AspireElection.Migrations;

/// <summary>Reads whether a tenant's database has a pending migration.</summary>
internal static class TenantCheck
{
    /// <summary>An error is left to the run, which creates a missing database, and reports no secrets.</summary>
    public static async Task<DatabaseFinding> RunAsync(ITenantDatabase database, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        try
        {
            var isUpToDate = await database.Step.IsUpToDateAsync(cancellationToken);
            return isUpToDate ? DatabaseFinding.UpToDate : DatabaseFinding.Pending;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            return DatabaseOutage.IsCauseOf(exception) ? DatabaseFinding.Unavailable : DatabaseFinding.Pending;
        }
    }
}
