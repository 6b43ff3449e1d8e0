using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>What a server reports about itself. A value that it hides is empty.</summary>
/// <param name="Address">The address under which the client knows the server.</param>
/// <param name="IsPrimary">Whether the server accepts writes.</param>
/// <param name="RunId">Identifies the server's process, whichever address leads to it.</param>
internal sealed record ServerReport(EndPoint Address, bool IsPrimary, string RunId)
{
    public static async Task<ServerReport> ReadAsync(IServer server, IDatabase database)
    {
        try
        {
            var target = new RedisTarget(database, keyPrefix: "", server);
            var fields = (string[])(await target.EvaluateAsync(RedisScript.Describe, [], []))!;
            var isPrimary = fields[0].Length == 0 ? !server.IsReplica : fields[0] == "master";
            return new ServerReport(server.EndPoint, isPrimary, fields[1]);
        }
        catch (Exception exception) when (ErrorResponses.IsUnavailableCommand(exception))
        {
            return new ServerReport(server.EndPoint, !server.IsReplica, RunId: "");
        }
    }
}
