namespace AspireElection.Benchmarks.Migrations;

/// <summary>How <c>MigratingApp</c> migrates its database.</summary>
internal enum MigrationTool
{
    OwnSqlFiles,
    OwnSqlFilesAwaited,
    DbUp,
    OwnContext,
    MigrateAsync,
    OwnTenants,
    MigrateAsyncLoop,
}
