using System.Diagnostics;
using System.Text.Json.Nodes;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Deployment;

/// <summary>
/// Checks that the Aspire manifest that <c>--operation publish</c> writes for each store is complete, is not
/// machine-specific, and lets workers elect a leader.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class ManifestTests : IDisposable
{
    /// <summary>The wait timeout, which is generous because the projects start while other tests are running.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private static readonly string[] s_projects = ["worker", "dashboard"];

    private readonly string _folder = Directory.CreateTempSubdirectory("election-manifest-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("etcd")]
    public async Task The_projects_of_a_manifest_elect_a_leader(string store)
    {
        var file = Path.Combine(_folder, "manifest.json");
        await Command.SucceedAsync(
            "dotnet",
            [
                Command.AssemblyPath("AppHost"), "--operation", "publish", "--publisher", "manifest", "--output-path",
                file, "--store", store,
            ]);
        var text = await File.ReadAllTextAsync(file);
        await using var redis = new RedisServer();
        await using var postgres = new PostgresServer();
        await using var etcd = store == "etcd" ? new EtcdServer() : null;
        await Task.WhenAll(redis.StartAsync(), postgres.StartAsync(), etcd?.StartAsync() ?? Task.CompletedTask);
        var endpoints = s_projects.ToDictionary(name => name, _ => ("127.0.0.1", FreePorts.Next()));
        endpoints["redis"] = ("127.0.0.1", redis.Port);
        endpoints["postgres"] = ("127.0.0.1", postgres.Port);
        if (etcd is not null)
            endpoints["etcd"] = ("127.0.0.1", etcd.Port);

        var manifest = new PublishedManifest(
            text,
            endpoints,
            new Dictionary<string, string>
            {
                ["redis-password"] = redis.Password,
                ["postgres-password"] = postgres.Password,
            });

        Assert.Equal(endpoints.Keys.Except(s_projects).Order(), manifest.Containers.Order());
        AssertServersKeepTheirData(text);
        manifest.ResolveAll();
        foreach (var detail in new[] { Environment.MachineName, "127.0.0.1", "localhost", ".sh\"", "TOKEN" })
            Assert.DoesNotContain(detail, text, StringComparison.Ordinal);
        Assert.Equal(
            [$"ConnectionStrings__{store}"],
            manifest.Environment("dashboard").Keys.Where(name => name.StartsWith("Conn", StringComparison.Ordinal)));

        await using var started = new WorkerProcesses();
        started.AddRange(Enumerable.Range(0, 3).Select(_ => Start(manifest, "worker", "Workers")));
        await Wait.UntilAsync(
            () => started.Exists(w => w.BecameLeader), "one of the workers leads", started.GetOutput, s_timeout);
        // Every other worker sees the leader, which shows that they share one election.
        await Wait.UntilAsync(
            () =>
                started.TrueForAll(w =>
                    w.BecameLeader || w.Output.Any(l => l.Contains("NEW LEADER", StringComparison.Ordinal))),
            "all workers see the leader",
            started.GetOutput,
            s_timeout);
        await started[0].WaitUntilListeningAsync();
        using var http = new HttpClient();
        var products = await http.GetStringAsync($"{started[0].Address}/products");
        Assert.Contains("Ballot box", products, StringComparison.Ordinal);
        started.Add(Start(manifest, "dashboard", "Dashboard"));
        await Wait.UntilAsync(
            () => started[^1].Output.Any(line => line.StartsWith("dashboard-admin: ", StringComparison.Ordinal)),
            "the election page listens",
            started.GetOutput,
            s_timeout);
    }

    [Theory]
    [InlineData(
        2,
        "--store mongo: invalid value; allowed: redis, postgres, etcd, file or quorum",
        "--output-path",
        "FILE",
        "--store",
        "mongo")]
    [InlineData(
        2,
        "--store quorum cannot be published, because a project has neither volumes nor named replicas; use redis, " +
        "postgres or etcd",
        "--output-path",
        "FILE",
        "--store",
        "quorum")]
    [InlineData(2, "--output-path is required; specify the file to write, such as manifest.json")]
    public async Task An_invalid_AppHost_publish_flag_causes_an_error_exit_code_and_a_one_line_message(
        int exitCode, string line, params string[] flags)
    {
        var arguments = flags.Select(f => f == "FILE" ? Path.Combine(_folder, "none.json") : f);
        var result = await Command.RunAsync(
            "dotnet",
            [Command.AssemblyPath("AppHost"), "--operation", "publish", "--publisher", "manifest", .. arguments]);
        Assert.Equal((exitCode, line), (result.ExitCode, result.Errors.Trim()));
        Assert.Empty(Directory.EnumerateFiles(_folder));
    }

    [Fact]
    public async Task Publishing_fails_if_the_manifest_cannot_be_written()
    {
        var (exitCode, _, _) = await Command.RunAsync(
            "dotnet",
            [
                Command.AssemblyPath("AppHost"), "--operation", "publish", "--publisher", "manifest", "--output-path",
                "/dev/null/manifest.json",
            ]);
        Assert.Equal(1, exitCode);
    }

    [Fact]
    public async Task Publishing_without_a_store_yields_the_declared_projects_and_servers()
    {
        var file = Path.Combine(_folder, "manifest.json");
        await Command.SucceedAsync(
            "dotnet",
            [
                Command.AssemblyPath("AppHost"), "--operation", "publish", "--publisher", "manifest", "--output-path",
                file,
            ]);

        var text = await File.ReadAllTextAsync(file);
        var resources = JsonNode.Parse(text)!["resources"]!.AsObject();
        Assert.Equal(["worker", "dashboard"], NamesOf("project.v0"));
        Assert.Equal(["redis", "postgres"], NamesOf("container.v0"));
        var worker = resources["worker"]!["env"]!;
        Assert.Equal("redis", (string?)worker["ELECTION_STORE"]);
        Assert.Equal("{postgres.connectionString}", (string?)worker["ConnectionStrings__postgres"]);
        AssertServersKeepTheirData(text);

        IEnumerable<string> NamesOf(string type) =>
            resources.Where(resource => (string?)resource.Value!["type"] == type).Select(resource => resource.Key);
    }

    private static void AssertServersKeepTheirData(string manifest) => Assert.All(
        ["\"redis-data\"", "\"postgres-data\"", "--appendonly yes --appendfsync always"],
        setting => Assert.Contains(setting, manifest, StringComparison.Ordinal));

    /// <summary>
    /// Starts a process with only the environment variables of the Aspire manifest and an address.
    /// </summary>
    private WorkerProcess Start(PublishedManifest manifest, string resource, string project)
    {
        var info = new ProcessStartInfo("dotnet", [Command.AssemblyPath(project)]) { WorkingDirectory = _folder };
        info.Environment.Clear();
        info.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        // The deployment chooses the port, and the replicas share this machine.
        var variables = manifest.Environment(resource).Where(variable => variable.Key != "HTTP_PORTS");
        info.Environment["ASPNETCORE_URLS"] = "http://127.0.0.1:0";
        return new WorkerProcess(info, variables.Select(variable => $"{variable.Key}={variable.Value}"));
    }
}
