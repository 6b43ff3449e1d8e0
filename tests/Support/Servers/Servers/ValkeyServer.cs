namespace AspireElection.Tests.Servers;

/// <summary>A Valkey server.</summary>
public sealed class ValkeyServer : RespServer
{
    protected override string[] Command(string folder) =>
        [Find("valkey-server", "valkey-server"), "--bind", "127.0.0.1", "--port", $"{Port}", "--save", ""];
}
