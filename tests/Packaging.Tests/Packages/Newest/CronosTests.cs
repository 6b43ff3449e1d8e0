namespace AspireElection.Tests.Packages.Newest;

/// <summary>Cronos 0.11.0 and later have a lower assembly version than 0.9.0, and all of them must load.</summary>
[Collection(SdkCommands.Name)]
public sealed class CronosTests(PackageFeed feed)
{
    private const string Program = """
        using AspireElection.Hosting;
        using AspireElection.Jobs;

        LibraryReferences.Resolve("AspireElection.Core");
        var ran = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateApplicationBuilder();
        builder.AddElection("shop").UseInProcess()
            .AddLeaderJob("report", JobSchedule.Cron("* * * * * *"), (_, _) => Task.FromResult(ran.TrySetResult()));
        using var host = builder.Build();
        await host.StartAsync();
        await ran.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await host.StopAsync();
        """;

    public static MatrixTheoryData<string, string> Applications =>
        new(["0.9.0", "0.11.0", "*"], ["package", "project"]);

    [Theory]
    [MemberData(nameof(Applications))]
    public async Task An_application_that_references_Cronos_builds_without_warnings_and_runs_a_cron_job(
        string version, string reference)
    {
        var name = $"Cron{Guid.NewGuid():N}";
        string[] library = reference == "package" ? ["AspireElection.Core"] : [];
        var folder = await feed.CreateProjectAsync(
            name, "Microsoft.NET.Sdk.Worker", [.. library, $"Cronos/{version}"], Program);
        if (reference == "project")
            PackageFeed.AddProjectReference(
                $"{folder}/{name}.csproj", Path.Combine(SourceFolder.Root, "Election", "Core", "Core.csproj"));

        await Command.SucceedAsync(await NewestApplication.BuildAsync(folder), []);
    }
}
