namespace AspireElection.Tests.Servers;

/// <summary>A Garnet server.</summary>
public sealed class GarnetServer : RespServer
{
    public const string Atomic = "--lua --lua-transaction-mode";

    /// <summary>The Lua scripting flags that Garnet uses when it next starts.</summary>
    public string Flags { get; set; } = Atomic;

    protected override string[] Command(string folder) =>
    [
        Find("garnet-server", "garnet-server"),
        .. $"--bind 127.0.0.1 --port {Port} --memory 256m --index 16m {Flags}".TrimEnd().Split(' '),
    ];
}
