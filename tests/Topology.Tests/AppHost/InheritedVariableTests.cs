namespace AspireElection.Tests.AppHost;

/// <summary>Starts the AppHost from a shell that defines variables for another application.</summary>
[Suite(TestSuite.Topology)]
public sealed class InheritedVariableTests
{
    [Theory]
    [InlineData("--servers embedded", "sqlite:///dev.db")]
    [InlineData("--servers embedded", "postgres://shop@SERVER/shop")]
    [InlineData("--store redis", "sqlite:///dev.db")]
    [InlineData("--store file", "postgres://shop@SERVER/shop")]
    [InlineData("--store quorum", "postgres://shop@SERVER/shop")]
    public async Task The_demo_ignores_an_inherited_DATABASE_URL(string flags, string url)
    {
        AppHostProcess.SkipUnlessLinux();
        using var otherDatabase = new StubHttpServer(_ => "");
        var environment = new Dictionary<string, string>
        {
            ["DATABASE_URL"] = url.Replace("SERVER", new Uri(otherDatabase.Address).Authority),
            ["PORT"] = $"{new Uri(otherDatabase.Address).Port}",
        };

        using var host = new AppHostProcess(environment, flags.Split(' '));

        await Wait.UntilTrueAsync("the demo is ready", Wait.Startup, () =>
        {
            Assert.Empty(otherDatabase.Requests);
            Assert.DoesNotContain(host.Lines, IsExit);
            var isReady = host.Lines.Any(line => line.StartsWith("ready:", StringComparison.Ordinal));
            return isReady ? null : string.Join('\n', host.Lines);
        });
    }

    [Fact]
    public async Task The_AppHost_says_where_to_find_the_reason_if_a_worker_rejects_its_settings()
    {
        AppHostProcess.SkipUnlessLinux();
        var environment = new Dictionary<string, string> { ["ConnectionStrings__postgres"] = "sqlite:///dev.db" };

        using var host = new AppHostProcess(environment, "--store", "file", "--replicas", "1");

        var exit = await Wait.UntilAsync("the worker exits", Wait.Startup, () =>
            Task.FromResult((host.Lines.FirstOrDefault(IsExit), string.Join('\n', host.Lines))));
        Assert.Matches("code 2; .*settings are invalid.*console log in the Aspire dashboard", exit);
    }

    private static bool IsExit(string line) => line.Contains("exited with code", StringComparison.Ordinal);
}
