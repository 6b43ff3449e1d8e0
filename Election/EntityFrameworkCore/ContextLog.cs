using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>The log messages of the EF Core integration.</summary>
internal static partial class ContextLog
{
    [LoggerMessage(
        50,
        LogLevel.Warning,
        "Election '{Election}': the database of {Context} is in memory, so this host is the only candidate")]
    public static partial void ElectingInProcess(ILogger logger, string election, string context);

    [LoggerMessage(
        51,
        LogLevel.Warning,
        "Election '{Election}': removed the lock that an interrupted migration of {Context} left in " +
        "__EFMigrationsLock")]
    public static partial void MigrationLockRemoved(ILogger logger, string election, string context);

    [LoggerMessage(
        58,
        LogLevel.Warning,
        "Election '{Election}': the SQLite database of {Context} was deleted or replaced, so its job states were " +
        "deleted too")]
    public static partial void JobStatesDeleted(ILogger logger, string election, string context);

    [LoggerMessage(
        89,
        LogLevel.Error,
        "Election '{Election}': the model of {Context} has changed since its last migration, so its queries may " +
        "fail. Run 'dotnet ef migrations add'")]
    public static partial void ModelChanged(ILogger logger, string election, string context);
}
