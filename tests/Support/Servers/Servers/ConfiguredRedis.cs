namespace AspireElection.Tests.Servers;

/// <summary>A Redis server with a configuration file.</summary>
/// <param name="configuration">The lines of the file, besides the address.</param>
/// <param name="flags">Further arguments of the server.</param>
internal sealed class ConfiguredRedis(string configuration = "", params string[] flags) : RespServer
{
    /// <summary>The configuration that the server uses when it next starts.</summary>
    public string Configuration { get; set; } = configuration;

    protected override string[] Command(string folder)
    {
        var file = Path.Combine(folder, "redis.conf");
        File.WriteAllText(file, $"bind 127.0.0.1\nport {Port}\n{Configuration}\n");
        return [Find("redis", "redis-server"), file, .. flags];
    }
}
