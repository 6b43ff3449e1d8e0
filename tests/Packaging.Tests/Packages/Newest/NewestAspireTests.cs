using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Runs the Aspire package in an AppHost with the newest release of Aspire 17.</summary>
[Collection(SdkCommands.Name)]
public sealed class NewestAspireTests(PackageFeed feed)
{
    /// <summary>The restore warns (NU1603) if a feed lacks the lowest version of this dependency of Aspire.</summary>
    private const string MessagePack = "Nerdbank.MessagePack/1.*";

    [Fact]
    public async Task The_replicas_are_numbered_show_their_roles_and_hand_over_on_command()
    {
        const string Version = "17.*";
        var cli = await feed.CreateFolderAsync("AspireCli");
        await Command.SucceedAsync(
            "dotnet", ["tool", "install", "Aspire.Cli", "--version", Version, "--tool-path", cli]);
        var worker = await BuildWorkerAsync("Replica");
        var appHost = await feed.CreateProjectAsync(
            "AppHost",
            "Microsoft.NET.Sdk.Worker",
            [
                "AspireElection.Aspire", $"Aspire.Hosting.AppHost/{Version}", $"Aspire.Hosting.Dotnet/{Version}",
                MessagePack,
            ],
            await PackagedWorker.ReadSourceAsync("Newest/AppHost"));

        (string, string?)[] variables =
        [
            ("PATH", $"{cli}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("ASPIRE_HOME", $"{cli}/home"),
            ("ASPIRE_CLI_TELEMETRY_OPTOUT", "1"),
        ];
        var executable = await NewestApplication.BuildAsync(appHost, variables);
        await using var redis = new RedisServer();
        await redis.StartAsync();

        var output = await Command.SucceedAsync(
            executable, [worker], [.. variables, ("ConnectionStrings__store", redis.ConnectionString)]);

        Assert.Contains("Non-public members: 2.", output, StringComparison.Ordinal);
        // The replicas have random names if Aspire has changed the internal annotation that lists them.
        Assert.Contains("Leaders: worker-1, worker-2.", output, StringComparison.Ordinal);
    }

    /// <summary>Returns the path of the project file.</summary>
    private async Task<string> BuildWorkerAsync(string name)
    {
        var folder = await PackagedWorker.CreateAsync(feed, name, NewestApplication.Packages);
        await NewestApplication.BuildAsync(folder);
        return $"{folder}/{name}.csproj";
    }
}
