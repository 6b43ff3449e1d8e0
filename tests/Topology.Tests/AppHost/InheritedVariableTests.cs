using System.Text.RegularExpressions;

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

    [Theory]
    [InlineData("worker-1", "LEASE_DURATION", "soon", "soon")]
    [InlineData("dashboard", "DASHBOARD_ADMIN_TOKEN", "short", "16")]
    public async Task The_AppHost_prints_the_reason_if_a_project_rejects_its_settings(
        string process, string variable, string value, string reason)
    {
        AppHostProcess.SkipUnlessLinux();
        var environment = new Dictionary<string, string> { [variable] = value };

        using var host = new AppHostProcess(environment, "--store", "file", "--replicas", "1");

        var report = $"{process}.* exited with code 2, because its settings are invalid:\n  .*{reason}";
        await Wait.UntilTrueAsync(
            "the reason is printed", Wait.Startup, () => Regex.IsMatch(host.Output, report) ? null : host.Output);
        Assert.DoesNotContain("restarting", host.Output, StringComparison.Ordinal);
    }

    private static bool IsExit(string line) => line.Contains("exited with code", StringComparison.Ordinal);
}
