namespace AspireElection.Migrations;

/// <summary>A migration step whose database lists the migrations that it has applied.</summary>
internal interface IMigrationHistory
{
    /// <summary>The type of the EF Core context whose history this is, or null.</summary>
    Type? ContextType => null;

    /// <summary>Whether the history is missing, or lists no migration. Only a run may call it.</summary>
    Task<bool> IsEmptyAsync(CancellationToken cancellationToken);
}
