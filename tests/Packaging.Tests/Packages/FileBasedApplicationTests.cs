using System.Diagnostics;
using System.Net.ServerSentEvents;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Packages;

/// <summary>Runs a single source file, as <c>dotnet run app.cs</c> does. The SDK turns JSON reflection off.</summary>
[Collection(SdkCommands.Name)]
public sealed class FileBasedApplicationTests(PackageFeed feed)
{
    private static string Program => $"""
        #:sdk Microsoft.NET.Sdk.Web
        #:package AspireElection.AspNetCore@{PackageFeed.Version}
        using AspireElection.Hosting;
        using AspireElection.Jobs;

        Console.WriteLine("JSON reflection: " + System.Text.Json.JsonSerializer.IsReflectionEnabledByDefault);
        var builder = WebApplication.CreateBuilder(args);
        builder.AddElection("shop").UseInProcess()
            .AddLeaderJob("cleanup", JobSchedule.Every(TimeSpan.FromSeconds(1)), (_, _) => Task.CompletedTask);
        var app = builder.Build();
        app.MapElectionDashboard("/election").AllowAnonymous();
        await app.RunAsync();
        """;

    [Fact]
    public async Task The_election_page_sends_live_updates()
    {
        var folder = await feed.CreateFolderAsync("FileBased");
        await File.WriteAllTextAsync($"{folder}/app.cs", Program);
        await Command.SucceedAsync("dotnet", ["build", $"{folder}/app.cs", "-v", "q", "-o", $"{folder}/built"]);
        var address = $"http://127.0.0.1:{FreePorts.Next()}";
        await using var processes = new WorkerProcesses();
        var start = new ProcessStartInfo("dotnet", [$"{folder}/built/app.dll"]) { WorkingDirectory = folder };
        var application = new WorkerProcess(start, [$"ASPNETCORE_URLS={address}"]);
        processes.Add(application);
        await Wait.UntilAsync(
            () => Task.FromResult(application.Output.Any(line => line.Contains("Now listening"))),
            "the application listens",
            processes.GetOutput,
            WorkerProcess.StartTimeout);

        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var http = new HttpClient();
        await using var live = await http.GetStreamAsync($"{address}/election/live", timeout.Token);
        var events = SseParser.Create(live).EnumerateAsync(timeout.Token);

        Assert.True(await events.AnyAsync(sent => sent.EventType == "patch", timeout.Token), processes.GetOutput());
        Assert.Contains("JSON reflection: False", application.Output);
    }
}
