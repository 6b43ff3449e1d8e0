using Microsoft.Extensions.Logging;

namespace AspireElection.Migrations;

/// <summary>The log messages about the records of migration steps.</summary>
internal static partial class MigrationLog
{
    [LoggerMessage(
        300,
        LogLevel.Error,
        "Election '{Election}': the migration step {Step} has returned after this node had lost the migration " +
        "lease, so it may or may not have finished. Check its data, because another node may have started it too")]
    public static partial void StepInDoubt(ILogger logger, string election, string step);

    [LoggerMessage(
        301,
        LogLevel.Warning,
        "Election '{Election}': the search path begins with the role's schema '{RoleSchema}', but leads to the " +
        "history table {Table} of another role in '{Found}', so this deployment may skip its migrations and use " +
        "another's tables. Set Search Path in the connection string to the schema of this deployment")]
    public static partial void HistoryOfOtherRole(
        ILogger logger, string election, string? roleSchema, string table, string found);
}
