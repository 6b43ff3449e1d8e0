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
    public async Task Each_edit_takes_effect_or_is_refused_in_one_line()
    {
        var localServers = MachineServers.Prefer(["--store", "redis", "--Orders=true"]);
        EditAppHost();
        EditWorker();
        AddReader();
        await demo.BuildAsync();

        await AssertPublishesOneVolumeAsync();
        await AssertSqliteRefusesTheDatabaseAsync();
        var firstPassword = await AssertRunsAsync(localServers);
        var secondPassword = await AssertRunsAsync("--servers", "embedded");
        Assert.True(firstPassword == secondPassword, "The second start has another password than the data volume.");
    }

    public void Dispose()
    {
        http.Dispose();
        demo.Dispose();
    }

    private void EditAppHost()
    {
        demo.Replace(AppHost, "(\"redis\")", "(\"cache\")");
        demo.Replace(AppHost, "(\"postgres\")", "(\"sql\").WithDataVolume(\"mine\")");
        demo.Replace(AppHost, "\"worker\"", "\"backend\"");
        demo.Replace(AppHost, "\"dashboard\"", "\"status\"");
        demo.Replace(AppHost, "leader-election-demo", "shop");
        demo.Replace(AppHost, "WithReplicas(3)", "WithEnvironment(\"AspireElection__NodeId\", \"from-variable\")");
        demo.Replace(AppHost, "await Demo.", """
            if (builder.Configuration["Orders"] == "true") worker.WaitFor(postgres.AddDatabase("orders"));
            builder.AddDotnetProject("reader", "../Reader").WithHttpEndpoint().WithReference(redis).WaitFor(redis);
            var password = await postgres.Resource.PasswordParameter.GetValueAsync(default);
            File.WriteAllText(Path.Combine(builder.AppHostDirectory, "../password"), password);
            await Demo.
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
            builder.AddElection("shop", options => options.Observer = true).UseRedis("cache")
                .AddWarmCache<Item[]>("catalog");
            var app = builder.Build();
            app.MapGet("/", (WarmCache<Item[]> items, CancellationToken token) => items.GetAsync(token));
            app.Run();

            sealed record Item(string Name);
            """);
    }

    private async Task AssertPublishesOneVolumeAsync()
    {
        var path = demo.PathOf("manifest.json");
        using var host = demo.Start("--operation", "publish", "--publisher", "manifest", "--output-path", path);
        await host.WaitForExitAsync(Wait.Startup);

        var resources = JsonNode.Parse(await File.ReadAllTextAsync(path))!["resources"]!;
        Assert.Equal("mine", (string?)Assert.Single(resources["sql"]!["volumes"]!.AsArray())!["name"]);
        Assert.Equal("redis", (string?)resources["backend"]!["env"]!["ELECTION_STORE"]);
    }

    private async Task AssertSqliteRefusesTheDatabaseAsync()
    {
        using var host = demo.Start("--servers", "embedded", "--Orders=true");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Matches("^orders: needs the server 'sql'", Assert.Single(host.Errors, line => line.Length > 0));
    }

    /// <summary>Returns the password that PostgreSQL had in this run.</summary>
    private async Task<string> AssertRunsAsync(params string[] args)
    {
        using var host = demo.Start(args);
        await WaitForTextAsync(host, "reader", "/", "\"Tea\"");
        await WaitForTextAsync(host, "status", "/", "from-variable");
        var election = JsonNode.Parse(await WaitForTextAsync(host, "backend", "/election", "\"isLeader\":true"))![0]!;

        Assert.Equal("shop", (string?)election["election"]);
        Assert.Equal(7, (int)election["priority"]!);
        Assert.InRange((double)election["leaseRemainingMs"]!, 600_000, 1_800_000);
        Assert.Contains(host.Lines, line => line.StartsWith("sql: the volume at", StringComparison.Ordinal));
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(Wait.Startup);
        return await File.ReadAllTextAsync(demo.PathOf("password"));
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
