using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Runs the Aspire package, which is compiled against Aspire 13, in an Aspire 17 AppHost.</summary>
[Collection(SdkCommands.Name)]
public sealed class NewestAspireTests(PackageFeed feed)
{
    private const string Version = "17.*";
    private const string Sdk = "Microsoft.NET.Sdk.Worker";

    [Fact]
    public async Task The_replicas_of_a_dotnet_project_are_numbered_show_their_roles_and_hand_over_on_command()
    {
        // An Aspire 17 AppHost gets its orchestrator from the CLI, and does not build without it.
        var cli = await feed.CreateFolderAsync("AspireCli");
        await Command.SucceedAsync(
            "dotnet", ["tool", "install", "Aspire.Cli", "--version", Version, "--tool-path", cli]);
        (string, string?)[] variables =
        [
            ("PATH", $"{cli}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("ASPIRE_HOME", $"{cli}/home"),
            ("ASPIRE_CLI_TELEMETRY_OPTOUT", "1"),
        ];
        var worker = await PackagedWorker.CreateAsync(feed, "Replica", NewestApplication.Packages);
        await NewestApplication.BuildAsync(worker);
        var appHost = await feed.CreateProjectAsync(
            "NewestAppHost",
            Sdk,
            [
                "AspireElection.Aspire", $"Aspire.Hosting.AppHost/{Version}", $"Aspire.Hosting.Dotnet/{Version}",
                // The restore warns (NU1603) if a feed lacks the lowest version of this dependency of Aspire.
                "Nerdbank.MessagePack/1.*",
            ],
            await PackagedWorker.ReadSourceAsync("Newest/AppHost"));
        var executable = await NewestApplication.BuildAsync(appHost, variables);
        await using var redis = new RedisServer();
        await redis.StartAsync();

        var output = await Command.SucceedAsync(
            executable,
            [$"{worker}/Replica.csproj"],
            [.. variables, ("ConnectionStrings__store", redis.ConnectionString)]);

        Assert.Contains("Non-public members: 2.", output, StringComparison.Ordinal);
        // The replicas have random names if Aspire has changed the internal annotation that lists them.
        Assert.Contains("Leaders: worker-1, worker-2.", output, StringComparison.Ordinal);
    }
}
