using System.Diagnostics;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Containers;

/// <summary>
/// Runs <c>deploy/compose.yaml</c> under a unique project name, so that it cannot touch a developer's volumes.
/// </summary>
internal sealed class ComposeDeployment(string engine) : IAsyncDisposable
{
    /// <summary>The timeout for a command, which may have to pull images.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    private readonly string _project = $"election-test-{Guid.NewGuid():N}";

    /// <summary>Builds the images, unless <c>ELECTION_TEST_IMAGES</c> is <c>prebuilt</c>, and starts them.</summary>
    public async Task UpAsync()
    {
        if (Environment.GetEnvironmentVariable("ELECTION_TEST_IMAGES") != "prebuilt")
        {
            await PublishImageAsync("Workers");
            await PublishImageAsync("Dashboard");
        }

        await RunAsync("up", "--detach");
    }

    /// <summary>Runs a Compose command, asserts that it succeeds, and returns its output.</summary>
    public Task<string> RunAsync(params string[] arguments) =>
        SucceedAsync(engine, ["compose", "--project-name", _project, "--file", "deploy/compose.yaml", .. arguments]);

    /// <summary>
    /// Runs an engine command on a service's container. On Podman, Compose's <c>unpause</c> succeeds without effect.
    /// </summary>
    public Task ControlAsync(string command, string service) =>
        SucceedAsync(engine, [command, $"{_project}-{service}-1"]);

    public async ValueTask DisposeAsync()
    {
        try
        {
            TestContext.Current.TestOutputHelper?.WriteLine(await RunAsync("logs", "--tail", "100"));
        }
        finally
        {
            await RunAsync("down", "--volumes");
        }
    }

    private Task<string> PublishImageAsync(string project)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        var registry = engine == "podman" ? "Podman" : "Docker";
        return SucceedAsync("dotnet",
        [
            "publish", project, "--no-build", "-c", configuration, "--disable-build-servers",
            "-t:PublishContainer", $"-p:LocalRegistry={registry}",
        ]);
    }

    private static async Task<string> SucceedAsync(string executable, string[] arguments)
    {
        var start = new ProcessStartInfo(executable, arguments) { WorkingDirectory = SourceFolder.Root };
        // These characters would break a connection string or a command line that embeds the password.
        start.Environment["POSTGRES_PASSWORD"] = "a$b c;d";
        var result = await CommandResult.RunAsync($"{executable} {string.Join(' ', arguments)}", start, s_timeout);
        Assert.True(result.Problem is null, result.Problem);
        return result.Output;
    }
}
