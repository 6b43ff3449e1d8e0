using System.Diagnostics;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Mutants;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>
/// Checks that the Aspire manifest that <c>--operation publish</c> writes for each store is complete, is not
/// machine-specific, and lets workers elect a leader.
/// </summary>
[Suite(TestSuite.Packaging), Collection(SdkCommands.Name)]
public sealed class ManifestTests : IDisposable
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    /// <summary>
    /// The wait timeout, which is generous because five deployments start while other tests are running.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private static readonly string[] s_workers = ["worker-1", "worker-2", "worker-3"];

    private readonly string _folder = Directory.CreateTempSubdirectory("election-manifest-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("postgres", "ConnectionStrings__postgres")]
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
        await using RealServer? server = store switch
        {
            "redis" => new RedisServer(),
            "postgres" => new PostgresServer(),
            "etcd" => new EtcdServer(),
            _ => null,
        };
        if (server is not null)
            await server.StartAsync();
        var endpoints = s_workers.Append("dashboard").ToDictionary(c => c, _ => ("127.0.0.1", FreePorts.Next()));
        endpoints[store] = ("127.0.0.1", server?.Port ?? 0);
        var manifest = new PublishedManifest(
            text,
            endpoints,
            new Dictionary<string, string>
            {
                [$"{store}-password"] = server?.Password ?? "",
                ["cluster-key"] = Secret,
            });

        Assert.All(manifest.Types, type => Assert.Contains(type, new[] { "container.v0", "parameter.v0", "value.v0" }));
        Assert.Equal(
            server is null ? [.. s_workers, "dashboard"] : [.. s_workers, "dashboard", store], manifest.Containers);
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
            ["ELECTION_STORE", "NODE_ADDRESS", "NODE_ID", .. requiredVariables],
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

    /// <summary>
    /// Starts a process with only the environment variables of the Aspire manifest and the container image.
    /// </summary>
    private WorkerProcess Start(PublishedManifest manifest, string container, string project)
    {
        var info = new ProcessStartInfo("dotnet", [Command.AssemblyPath(project)]) { WorkingDirectory = _folder };
        info.Environment.Clear();
        info.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        info.Environment["ASPNETCORE_HTTP_PORTS"] = "0";
        // Each volume becomes a directory, which is shared by all volumes with the same name.
        var volumes = manifest.Volumes(container)
            .ToDictionary(v => v.Value, v => Directory.CreateDirectory(Path.Combine(_folder, v.Key)).FullName);
        return new WorkerProcess(
            info,
            manifest.Environment(container).Select(v => $"{v.Key}={volumes.GetValueOrDefault(v.Value, v.Value)}"));
    }
}
