using System.Text.Json.Nodes;

namespace AspireElection.Tests.AppHost;

/// <summary>Edits a copy of the demo as its owner would on the first day, and runs it without containers.</summary>
[Suite(TestSuite.Topology)]
public sealed class EditedDemoTests : IDisposable
{
    private const string AppHost = "AppHost/AppHost.cs";
    private const string Worker = "Workers/Program.cs";

    private readonly DemoCopy demo = new();
    private readonly HttpClient http = new();

    [Fact]
    public async Task Each_edit_takes_effect_and_a_compiler_error_ends_the_start()
    {
        var localServers = MachineServers.Prefer(["--store", "redis"]);
        EditAppHost();
        EditWorker();
        AddReader();
        await demo.BuildAsync();

        await AssertPublishesWhatIsDeclaredAsync();
        await AssertRunsAsync(localServers);
        await AssertRunsAsync("--servers", "embedded");
        await AssertReportsCompilerErrorAsync();
    }

    public void Dispose()
    {
        http.Dispose();
        demo.Dispose();
    }

    private void EditAppHost()
    {
        demo.Replace(AppHost, "AddPostgres(\"postgres\")", "AddPostgres(\"postgres\").WithDataVolume(\"mine\")");
        demo.Replace(AppHost, "\"worker\"", "\"backend\"");
        demo.Replace(AppHost, "\"dashboard\"", "\"status\"");
        demo.Replace(AppHost, "leader-election-demo", "shop");
        demo.Replace(AppHost, "defaultReplicas: 3", "defaultReplicas: 1");
        demo.Replace(AppHost, ".WithReplicas(", ".WithEnvironment(\"PGGSSENCMODE\", \"prefer\").WithReplicas(");
        demo.Replace(AppHost, "await using var app", """
            worker.WithEnvironment("AspireElection__NodeId", "from-variable");
            builder.AddDotnetProject("reader", "../Reader").WithHttpEndpoint().WithReference(redis!).WaitFor(redis!);
            await using var app
            """);
    }

    private void EditWorker()
    {
        demo.Replace(Worker, "\"cache-warming\"", "\"catalog\"");
        demo.Replace(Worker, "\"leader-election-demo\"", "\"shop\", options => options.Priority = 7");
        demo.Write("Workers/appsettings.Development.json", """{ "AspireElection": { "LeaseDuration": "30m" } }""");
        demo.Write("Workers/Migrations/0005_tea.sql", "INSERT INTO products (name, price_cents) VALUES ('Tea', 1);");
    }

    private void AddReader()
    {
        demo.Write("Reader/Reader.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <ItemGroup><ProjectReference Include="{SourceFolder.Root}/Election/Redis/Redis.csproj" /></ItemGroup>
            </Project>
            """);
        demo.Write("Reader/Program.cs", """
            using AspireElection.Caching;
            using AspireElection.Hosting;

            var builder = WebApplication.CreateBuilder(args);
            builder.AddElection("shop", options => options.Observer = true).UseRedis("redis")
                .AddWarmCache<Item[]>("catalog");
            var app = builder.Build();
            app.MapGet("/", (WarmCache<Item[]> items, CancellationToken token) => items.GetAsync(token));
            app.Run();

            sealed record Item(string Name);
            """);
    }

    private async Task AssertPublishesWhatIsDeclaredAsync()
    {
        var path = demo.PathOf("manifest.json");
        using var host = demo.Start("--operation", "publish", "--publisher", "manifest", "--output-path", path);
        await host.WaitForExitAsync(Wait.Startup);

        var resources = JsonNode.Parse(await File.ReadAllTextAsync(path))!["resources"]!;
        Assert.Equal("mine", (string?)Assert.Single(resources["postgres"]!["volumes"]!.AsArray())!["name"]);
        Assert.Equal("redis", (string?)resources["backend"]!["env"]!["ELECTION_STORE"]);
        // The plumbing's default applies only to the project that does not declare the variable.
        Assert.Equal("prefer", (string?)resources["backend"]!["env"]!["PGGSSENCMODE"]);
        Assert.Equal("disable", (string?)resources["status"]!["env"]!["PGGSSENCMODE"]);
    }

    private async Task AssertReportsCompilerErrorAsync()
    {
        demo.Write("Workers/Broken.cs", "internal sealed class Broken : Missing;");
        using var host = demo.Start("--servers", "embedded");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.True(host.ExitCode == 1, host.Output);
        Assert.Single(host.Output.Split('\n'), line => line.Contains("Broken.cs(1,32): error CS0246"));
        Assert.DoesNotMatch("Exception|restarting", host.Output);
    }

    private async Task AssertRunsAsync(params string[] args)
    {
        using var host = demo.Start(args);
        await WaitForTextAsync(host, "reader", "/", "\"Tea\"");
        await WaitForTextAsync(host, "status", "/", "from-variable");
        var election = JsonNode.Parse(await WaitForTextAsync(host, "backend", "/election", "\"isLeader\":true"))![0]!;

        Assert.Equal("shop", (string?)election["election"]);
        Assert.Equal(7, (int)election["priority"]!);
        Assert.InRange((double)election["leaseRemainingMs"]!, 600_000, 1_800_000);
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(Wait.Startup);
    }

    private async Task<string> WaitForTextAsync(AppHostProcess host, string resource, string path, string expected)
    {
        var url = new Uri(await host.AddressAsync(resource) + path);
        return await Wait.UntilAsync<string>($"{resource} responds with {expected}", Wait.Startup, async () =>
        {
            var text = await http.GetStringAsync(url);
            return (text.Contains(expected, StringComparison.Ordinal) ? text : null, text);
        });
    }
}
