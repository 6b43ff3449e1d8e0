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
        var cli = await AspireCli.InstallAsync(feed, "NewestCli", Version);
        var worker = await PackagedWorker.CreateAsync(feed, "Replica", NewestApplication.Packages);
        await NewestApplication.BuildAsync(worker);
        var appHost = await feed.CreateProjectAsync(
            "AppHost",
            "Microsoft.NET.Sdk.Worker",
            [
                "AspireElection.Aspire", $"Aspire.Hosting.AppHost/{Version}", $"Aspire.Hosting.Dotnet/{Version}",
                MessagePack,
            ],
            await PackagedWorker.ReadSourceAsync("Newest/AppHost"));
        var executable = await NewestApplication.BuildAsync(appHost, cli.Variables);
        await using var redis = new RedisServer();
        await redis.StartAsync();

        var output = await Command.SucceedAsync(
            executable,
            [$"{worker}/Replica.csproj"],
            [.. cli.Variables, ("ConnectionStrings__store", redis.ConnectionString)]);

        Assert.Contains("Non-public members: 2.", output, StringComparison.Ordinal);
        // The replicas have random names if Aspire has changed the internal annotation that lists them.
        Assert.Contains("Leaders: worker-1, worker-2.", output, StringComparison.Ordinal);
    }
}
