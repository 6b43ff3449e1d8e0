using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Runs the Aspire package in an AppHost of each major version.</summary>
[Collection(SdkCommands.Name)]
public sealed class NewestAspireTests(PackageFeed feed)
{
    /// <summary>The restore warns (NU1603) if a feed lacks the lowest version of this dependency of Aspire.</summary>
    private const string MessagePack = "Nerdbank.MessagePack/1.*";

    [Fact]
    public async Task On_Aspire_17_the_replicas_are_numbered_show_their_roles_and_hand_over_on_command()
    {
        const string Version = "17.*";
        var cli = await feed.CreateFolderAsync("AspireCli");
        await Command.SucceedAsync(
            "dotnet", ["tool", "install", "Aspire.Cli", "--version", Version, "--tool-path", cli]);
        var worker = await BuildWorkerAsync("Replica");
        var appHost = await feed.CreateProjectAsync(
            "AppHost17",
            "Microsoft.NET.Sdk.Worker",
            [
                "AspireElection.Aspire", $"Aspire.Hosting.AppHost/{Version}", $"Aspire.Hosting.Dotnet/{Version}",
                MessagePack,
            ],
            await PackagedWorker.ReadSourceAsync("Newest/AppHost"));

        await AssertHandsOverAsync(
            appHost,
            worker,
            ("PATH", $"{cli}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("ASPIRE_HOME", $"{cli}/home"),
            ("ASPIRE_CLI_TELEMETRY_OPTOUT", "1"));
    }

    [Fact]
    public async Task On_Aspire_13_the_replicas_are_numbered_show_their_roles_and_hand_over_on_command()
    {
        var worker = await BuildWorkerAsync("Replica13");
        var appHost = await feed.CreateProjectAsync(
            "AppHost13",
            "Aspire.AppHost.Sdk/13.6.5",
            ["AspireElection.Aspire", MessagePack],
            $"#define ASPIRE_13\n{await PackagedWorker.ReadSourceAsync("Newest/AppHost")}");
        PackageFeed.AddProjectReference($"{appHost}/AppHost13.csproj", worker);

        await AssertHandsOverAsync(appHost, worker, ("AspireUseCliBundle", "false"));
    }

    private static async Task AssertHandsOverAsync(string appHost, string worker, params (string, string?)[] variables)
    {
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
