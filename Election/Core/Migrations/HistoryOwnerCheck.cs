using Microsoft.Extensions.Logging;

namespace AspireElection.Migrations;

/// <summary>
/// Reports once that a role with its own schema uses the history of another role. That is not refused, because one
/// deployment may have separate roles for its migrations and its queries.
/// </summary>
internal sealed class HistoryOwnerCheck(string election, ILogger logger)
{
    private bool _hasReported;

    public void Inspect(HistoryLocation location, string table)
    {
        if (location.IsOfOtherRole && !Interlocked.Exchange(ref _hasReported, true))
            MigrationLog.HistoryOfOtherRole(logger, election, location.CreationSchema, table, location.Schema);
    }
}
