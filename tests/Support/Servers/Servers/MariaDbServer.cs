namespace AspireElection.Tests.Servers;

/// <summary>A real MariaDB with an empty database.</summary>
public sealed class MariaDbServer() : MySqlProtocolServer("mariadb", "mariadbd");
