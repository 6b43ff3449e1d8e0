namespace AspireElection.Tests.Servers;

/// <summary>A real MySQL with an empty database.</summary>
public sealed class MySqlServer() : MySqlProtocolServer("mysql", "mysqld");
