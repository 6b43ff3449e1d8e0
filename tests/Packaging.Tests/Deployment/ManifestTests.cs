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
    private const string Secret = "0123456789abcdef0123456789abcdef";

    /// <summary>
    /// The wait timeout, which is generous because five deployments start while other tests are running.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private static readonly string[] s_workers = ["worker-1", "worker-2", "worker-3"];

    private static readonly string[] s_workerVariables =
    [
        "ELECTION_STORE", "NODE_ADDRESS", "NODE_ID", "ConnectionStrings__redis", "ConnectionStrings__postgres",
        "PGGSSENCMODE",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("election-manifest-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("postgres", "ConnectionStrings__postgres", "PGGSSENCMODE")]
    [InlineData("quorum", "PEERS", "DATA_DIR", "ELECTION_CLUSTER_KEY")]
    public Task The_containers_of_a_postgres_or_quorum_manifest_elect_a_leader(
        string store, params string[] requiredVariables) => ElectAsync(store, requiredVariables);

    [Theory]
    [InlineData("redis", "ConnectionStrings__redis")]
    [InlineData("etcd", "ConnectionStrings__etcd")]
    [InlineData("file", "LOCK_DIR")]
    public Task The_containers_of_a_redis_etcd_or_file_manifest_elect_a_leader(
        string store, params string[] requiredVariables) => ElectAsync(store, requiredVariables);

    private async Task ElectAsync(string store, string[] requiredVariables)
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
        var endpoints = s_workers.Append("dashboard").ToDictionary(c => c, _ => ("127.0.0.1", FreePorts.Next()));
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
                ["cluster-key"] = Secret,
            });

        Assert.All(manifest.Types, type => Assert.Contains(type, new[] { "container.v0", "parameter.v0", "value.v0" }));
        Assert.Equal(endpoints.Keys.Order(), manifest.Containers.Order());
        AssertServersKeepTheirData(text);
        Assert.All(s_workers, w => Assert.Equal($"{Images.Worker}:latest", manifest.Image(w)));
        Assert.Equal($"{Images.Dashboard}:latest", manifest.Image("dashboard"));
        manifest.ResolveAll();
        foreach (var detail in new[]
        {
            SourceFolder.Root, Path.GetTempPath(), Environment.MachineName, "127.0.0.1", "localhost", ".csproj",
            ".sh\"", Secret,
        })
            Assert.DoesNotContain(detail, text, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(
            Ordered(s_workerVariables.Union(requiredVariables)),
            Ordered(manifest.Environment("worker-1").Keys));
        Assert.Equal(
            [
                "DASHBOARD_HOSTS",
                "DASHBOARD_WORKER_HOSTS",
                "ELECTION_STORE",
                .. requiredVariables.Where(n => n != "DATA_DIR"),
            ],
            Ordered(manifest.Environment("dashboard").Keys));

        await using var started = new WorkerProcesses();
        started.AddRange(s_workers.Select(w => Start(manifest, w, "Workers")));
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
        using var http = new HttpClient();
        var products = await http.GetStringAsync($"{started[0].Address}/products");
        Assert.Contains("Ballot box", products, StringComparison.Ordinal);
        started.Add(Start(manifest, "dashboard", "Dashboard"));
        await Wait.UntilAsync(
            () => started[^1].Output.Any(l => l.StartsWith("Election page for ", StringComparison.Ordinal)),
            "the election page observes the workers",
            started.GetOutput,
            s_timeout);

        IEnumerable<string> Ordered(IEnumerable<string> names) =>
            names.OrderBy(n => Array.IndexOf(requiredVariables, n)).ThenBy(n => n, StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(
        2,
        "--store mongo: invalid value; allowed: redis, postgres, etcd, file or quorum",
        "--output-path",
        "FILE",
        "--store",
        "mongo")]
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
    /// Starts a process with only the environment variables of the Aspire manifest and the container image.
    /// </summary>
    private WorkerProcess Start(PublishedManifest manifest, string container, string project)
    {
        var info = new ProcessStartInfo("dotnet", [Command.AssemblyPath(project)]) { WorkingDirectory = _folder };
        info.Environment.Clear();
        info.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        info.Environment["ASPNETCORE_HTTP_PORTS"] = "0";
        // As in a container, the volumes must be outside the temporary folder.
        info.Environment["TMPDIR"] = Directory.CreateDirectory(Path.Combine(_folder, "tmp")).FullName;
        // Each volume becomes a directory, which is shared by all volumes with the same name.
        var volumes = manifest.Volumes(container)
            .ToDictionary(v => v.Value, v => Directory.CreateDirectory(Path.Combine(_folder, v.Key)).FullName);
        return new WorkerProcess(
            info,
            manifest.Environment(container).Select(v => $"{v.Key}={volumes.GetValueOrDefault(v.Value, v.Value)}"));
    }
}
