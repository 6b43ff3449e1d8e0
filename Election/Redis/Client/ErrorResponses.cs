using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>The meaning of the server's error responses, and how to fix each.</summary>
internal static class ErrorResponses
{
    private const string NeedsPassword = "requires a password";
    private const string WrongPassword = "refused the password";
    private const string Denied = "denied a command to this user";

    private static readonly (string[] Markers, string Problem, string Advice)[] Known =
    [
        (["READONLY"], "is a read-only replica", "connect to its primary, or promote it"),
        (["NOAUTH"], NeedsPassword,
            "set it in the connection string or, if the application signs in with a token, register an "
            + "IConnectionMultiplexer with that token for the same server and database"),
        (["WRONGPASS", "invalid password"], WrongPassword,
            "correct the user and password in the connection string or the client"),
        (["without any password configured", "but no password is set"], "has no password",
            "remove it from the connection string"),
        // Inside a script, each Redis version words a denied command differently.
        (["NOPERM", "ACL failure", "can't run this command", "can't access at least one of the keys"],
            Denied,
            "grant these permissions, with your key and channel prefixes if you use any: "
            + $"ACL SETUSER <user> {RedisErrors.Permissions}"),
        (["Lua scripting support disabled"], "is a Garnet server without Lua",
            $"start it with {RedisErrors.GarnetFlags}"),
        (["not allowed from script"], "does not allow a command in scripts",
            "the store needs TIME there, and INFO for ConfirmByReplicas and FailoverOnDisconnect"),
        (["No such master"], "is a Sentinel that does not monitor this service",
            "correct serviceName in the connection string"),
        (["unknown command 'SENTINEL'", "unknown command `SENTINEL`"], "is not a Sentinel",
            "remove serviceName from the connection string, or use the addresses of the Sentinels"),
        (["max number of clients"], "has reached its connection limit", "raise maxclients, or close other connections"),
        (["DENIED"], "refuses remote clients in protected mode", "configure a password on the server"),
        (["OOM"], "is out of memory", "raise maxmemory, or let it evict other keys"),
        (["LOADING"], "is still loading its data", "retrying"),
        (["MISCONF"], "refuses writes because it cannot save to disk", "check its log"),
        (["NOREPLICAS"], "has fewer replicas than min-replicas-to-write", "start or reconnect the replicas"),
        (["MASTERDOWN"], "has lost its primary", "start the primary, or promote a replica"),
        (["CLUSTERDOWN"], "has lost part of its cluster", "start the missing servers"),
        (["BUSY"], "is blocked by a long-running script", "stop the script with SCRIPT KILL"),
        (["WRONGTYPE"], "holds other data under the keys election:*", "use another election name or database"),
    ];

    /// <summary>Whether a description reports wrong credentials or a missing permission.</summary>
    public static bool IsDenial(string description) => Array.Exists(
        [NeedsPassword, WrongPassword, Denied], text => description.Contains(text, StringComparison.Ordinal));

    /// <summary>
    /// Whether the server or the client does not allow a command. Temporary states, such as LOADING, have other codes.
    /// </summary>
    public static bool IsUnavailableCommand(Exception exception) => exception is RedisCommandException ||
        (exception is RedisServerException && exception.Message.Split(' ')[0] is "ERR" or "NOPERM");

    public static (string Problem, string Advice) Explain(string response)
    {
        // In the error of a Lua script, the underlying error code can be any word of the line, not only the first.
        var words = " " + response.Replace('-', ' ').Replace('(', ' ');
        foreach (var (markers, problem, advice) in Known)
        {
            if (Array.Exists(markers, marker => words.Contains(" " + marker, StringComparison.Ordinal)))
                return (problem, advice);
        }

        return ("returned an error", "check its log, and that it is compatible with Redis 5 or later");
    }
}
