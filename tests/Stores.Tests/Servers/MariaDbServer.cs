namespace AspireElection.Stores.Tests.Servers;

/// <summary>A real MariaDB with an empty database.</summary>
public sealed class MariaDbServer : MySqlProtocolServer
{
    public MariaDbServer()
        : this([])
    {
    }

    private MariaDbServer(string[] flags)
        : base("mariadb", "mariadbd", flags)
    {
    }

    /// <summary>Creates a server that logs changed rows, as MySQL does by default.</summary>
    public static MariaDbServer WithBinaryLog() => new(["--log-bin=binlog", "--binlog-format=ROW", "--server-id=1"]);
}
