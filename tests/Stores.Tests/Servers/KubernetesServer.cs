using System.Globalization;
using AspireElection.AppHost.Servers;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Tests.Deployment;
using AspireElection.Tests.Mistakes;
using k8s;
using k8s.Models;

namespace AspireElection.Stores.Tests.Servers;

/// <summary>A real API server without a cluster, over an etcd of its own. Where none is named nothing is started, and its tests are skipped.</summary>
public sealed class KubernetesServer : IHarmedServer, IAsyncLifetime
{
    /// <summary>Names a program that starts one: <c>start FOLDER PORT ETCD_URL</c> prints its process id once it is ready.</summary>
    public const string Variable = "KUBERNETES_SERVER_START";

    private readonly string _folder = Directory.CreateTempSubdirectory("election-kubernetes-").FullName;
    private EtcdServer? _etcd;
    private int _process;

    public int Port { get; } = LoopbackPort.Free();

    public EtcdServer Etcd => _etcd!;

    public static string? Program => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } program ? Path.GetFullPath(program, SourceFolder.Root) : null;

    /// <summary>Whoever asks with this token; <c>worker</c> has no right but those that a test grants.</summary>
    public KubernetesClientConfiguration Configuration(string token = "admin", string space = "default", int? port = null) => new()
    {
        Host = $"https://127.0.0.1:{port ?? Port}",
        SkipTlsVerify = true,
        AccessToken = token,
        Namespace = space,
    };

    public IKubernetes Client() => new k8s.Kubernetes(Configuration());

    internal KubernetesStore Store(string space = "default", int? port = null) => new(new KubernetesOptions(Configuration(space: space, port: port)));

    /// <summary>A namespace of its own for a test.</summary>
    public async Task<string> NewNamespaceAsync()
    {
        using var client = Client();
        var space = new V1Namespace { Metadata = new V1ObjectMeta { GenerateName = "test-" } };
        return (await client.CoreV1.CreateNamespaceAsync(space)).Metadata.Name;
    }

    public async ValueTask InitializeAsync()
    {
        if (Program is null)
            return;
        _etcd = new EtcdServer();
        await _etcd.StartAsync();
        await StartAsync();
    }

    /// <summary>Returns when it answers.</summary>
    public async Task StartAsync()
    {
        // Its output is a file: the server inherits it, and a pipe would stay open as long as it runs.
        var told = Path.Combine(_folder, "process");
        await Command.SucceedAsync("sh", ["-c", "exec \"$@\" > \"$0\" 2>&1", told, Program!, Path.Combine(_folder, "server"), $"{Port}", _etcd!.ConnectionString]);
        _process = int.Parse(await File.ReadAllTextAsync(told), CultureInfo.InvariantCulture);
    }

    public async Task StopAsync()
    {
        if (_process == 0)
            return;
        Continue();
        // Told to end, it goes on with its watches for a minute.
        Kill();
        while (Exists(_process))
            await Task.Delay(10);
        _process = 0;
    }

    public async Task RestartAsync(bool keepData)
    {
        await StopAsync();
        if (!keepData)
            await _etcd!.RestartAsync(keepData: false);
        await StartAsync();
    }

    /// <summary>A file for clients of another process; its address is that of a port.</summary>
    public static string Kubeconfig(string folder, int port, string token = "admin", string space = "default")
    {
        var file = Path.Combine(folder, $"{port}-{token}-{space}.yaml");
        File.WriteAllText(file, $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: c, cluster: { server: "https://127.0.0.1:{{port}}", insecure-skip-tls-verify: true } }]
            users: [{ name: u, user: { token: {{token}} } }]
            contexts: [{ name: x, context: { cluster: c, user: u, namespace: {{space}} } }]
            current-context: x
            """);
        return file;
    }

    public void Kill() => Signal.Send(_process, Signal.Kill);

    public void Freeze() => Signal.Send(_process, Signal.Stop);

    public void Continue() => Signal.Send(_process, Signal.Continue);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (_etcd is not null)
            await _etcd.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One that has ended may be waited for by nobody.</summary>
    private static bool Exists(int process)
    {
        try
        {
            return !File.ReadAllText($"/proc/{process}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}

/// <summary>Tests of this collection share one API server; each uses a namespace of its own.</summary>
[CollectionDefinition(Name)]
public sealed class SharedKubernetes : ICollectionFixture<KubernetesServer>
{
    public const string Name = "kubernetes";
}
