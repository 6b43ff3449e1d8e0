using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Samples;

/// <summary>Runs the topology test of the samples on a local Redis server.</summary>
[Collection(SdkCommands.Name)]
public sealed class SampleTopologyTests
{
    [Fact]
    public async Task The_test_of_the_sample_AppHost_passes()
    {
        const string Sample = "ExistingAppHost.Tests";
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        await using var redis = new RedisServer();
        await redis.StartAsync();

        var printed = await Command.SucceedAsync(
            "dotnet",
            [Path.Combine(output.FullName, "..", "..", Sample, output.Name, $"{Sample}.dll")],
            [("ConnectionStrings__redis", redis.ConnectionString)]);

        Assert.Contains("Total: 1,", printed, StringComparison.Ordinal);
    }
}
