using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>What a server reports about itself. A value that it hides is empty.</summary>
/// <param name="Address">The address under which the client knows the server.</param>
/// <param name="IsPrimary">Whether the server accepts writes.</param>
/// <param name="RunId">Identifies the server's process, whichever address leads to it.</param>
/// <param name="MaxMemory">The memory limit in bytes, which is 0 if there is none.</param>
/// <param name="Policy">Which keys the server evicts at that limit.</param>
internal sealed record ServerReport(
    EndPoint Address, bool IsPrimary, string RunId = "", string MaxMemory = "", string Policy = "")
{
    /// <summary>Whether the server can evict keys without an expiry. A hidden limit counts as a limit.</summary>
    public bool EvictsAnyKey => MaxMemory != "0" && Policy.StartsWith("allkeys-", StringComparison.Ordinal);

    public static async Task<ServerReport> ReadAsync(IServer server, IDatabase database)
    {
        try
        {
            var target = new RedisTarget(database, keyPrefix: "", server);
            var fields = (string[])(await target.EvaluateAsync(RedisScript.Describe, [], []))!;
            var isPrimary = fields[0].Length == 0 ? !server.IsReplica : fields[0] == "master";
            return new ServerReport(
                server.EndPoint, isPrimary, RunId: fields[1], MaxMemory: fields[2], Policy: fields[3]);
        }
        catch (Exception exception) when (ErrorResponses.IsUnavailableCommand(exception))
        {
            return new ServerReport(server.EndPoint, !server.IsReplica);
        }
    }
}
