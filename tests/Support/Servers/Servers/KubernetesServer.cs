using System.Diagnostics;
using System.Security.Cryptography;
using AspireElection.AppHost.Servers;
using AspireElection.Stores.Kubernetes;
using k8s;
using k8s.Models;
using Xunit.Sdk;

namespace AspireElection.Tests.Servers;

/// <summary>A real Kubernetes API server without nodes or controllers, backed by a dedicated etcd.</summary>
public sealed class KubernetesServer : IFaultableServer, IAsyncLifetime
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("election-kubernetes-").FullName;
    private readonly int _port = FreePorts.Next();
    private readonly LastLines _log = new();
    private SkipException? _unavailable;
    private Process? _process;

    /// <summary>Whether the API server is installed or can be fetched.</summary>
    public static bool IsAvailable
    {
        get
        {
            try
            {
                return Executable is not null;
            }
            catch (SkipException)
            {
                return false;
            }
        }
    }

    public int Port => _unavailable is null ? _port : throw _unavailable;

    public EtcdServer Etcd { get; } = new();

    private static ServerExecutable Executable =>
        Programs.Require("kube-apiserver", () => ServerExecutable.Find("kube-apiserver"));

    /// <summary>
    /// Returns a Kubernetes client configuration for a bearer token. The <c>worker</c> token has only the permissions
    /// that a test grants.
    /// </summary>
    public KubernetesClientConfiguration Configuration(
        string token = "admin", string namespaceName = "default", int? port = null) => new()
        {
            Host = $"https://127.0.0.1:{port ?? Port}",
            SkipTlsVerify = true,
            AccessToken = token,
            Namespace = namespaceName,
        };

    /// <summary>The PEM file with the server's certificate and the authority that it generated.</summary>
    public string CaFile => Path.Combine(_folder, "certs", "apiserver.crt");

    public IKubernetes Client() => new k8s.Kubernetes(Configuration());

    internal KubernetesStore Store(string namespaceName = "default", int? port = null) =>
        new(new KubernetesOptions(Configuration(namespaceName: namespaceName, port: port)));

    /// <summary>Creates a dedicated namespace for a test.</summary>
    public async Task<string> NewNamespaceAsync()
    {
        using var client = Client();
        var resource = new V1Namespace { Metadata = new V1ObjectMeta { GenerateName = "test-" } };
        return (await client.CoreV1.CreateNamespaceAsync(resource)).Metadata.Name;
    }

    public async ValueTask InitializeAsync()
    {
        try
        {
            await StartWithEtcdAsync();
        }
        catch (SkipException skip)
        {
            // xUnit fails the tests of a fixture that throws a skip exception, so it is rethrown when a test uses the
            // server.
            _unavailable = skip;
        }
    }

    /// <summary>Starts etcd and the API server for the first time.</summary>
    public async Task StartWithEtcdAsync()
    {
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(Path.Combine(_folder, "key.pem"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllLinesAsync(
            Path.Combine(_folder, "tokens.csv"), ["admin,admin,1,system:masters", "worker,worker,2"]);
        await Etcd.StartAsync();
        await StartAsync();
    }

    /// <summary>Starts the API server and waits until it is ready.</summary>
    public async Task StartAsync()
    {
        string[] flags =
        [
            $"--etcd-servers={Etcd.ConnectionString}",
            $"--secure-port={Port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--cert-dir=certs",
            "--token-auth-file=tokens.csv",
            "--authorization-mode=RBAC",
            "--endpoint-reconciler-type=none",
            "--service-account-issuer=https://127.0.0.1",
            "--service-account-key-file=key.pem",
            "--service-account-signing-key-file=key.pem",
        ];
        _log.Clear();
        var process = _process = Process.Start(
            new ProcessStartInfo(Executable.Path, flags) { WorkingDirectory = _folder, RedirectStandardError = true })!;
        process.ErrorDataReceived += (_, line) => _log.Add(line.Data);
        process.BeginErrorReadLine();

        using var http = new HttpClient(new HttpClientHandler
        {
            UseProxy = false,
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
        });
        http.DefaultRequestHeaders.Authorization = new("Bearer", "admin");
        await Wait.UntilAsync(
            async () =>
                process.HasExited
                    ? throw new InvalidOperationException($"kube-apiserver exited:\n{_log}")
                    : await IsReadyAsync(http),
            "the API server is ready", _log.ToString, s_startTimeout);
    }

    public async Task StopAsync()
    {
        if (_process is null)
            return;
        // After SIGTERM the server keeps serving its watches for a minute.
        Kill();
        await _process.WaitForExitAsync().WaitAsync(s_startTimeout);
        _process.Dispose();
        _process = null;
    }

    public async Task RestartAsync(bool keepData)
    {
        await StopAsync();
        if (!keepData)
            await Etcd.RestartAsync(keepData: false);
        await StartAsync();
    }

    /// <summary>Writes a kubeconfig file that points clients in another process to the given port.</summary>
    public static string Kubeconfig(string folder, int port, string token = "admin", string namespaceName = "default")
    {
        var file = Path.Combine(folder, $"{port}-{token}-{namespaceName}.yaml");
        File.WriteAllText(file, $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: c, cluster: { server: "https://127.0.0.1:{{port}}", insecure-skip-tls-verify: true } }]
            users: [{ name: u, user: { token: {{token}} } }]
            contexts: [{ name: x, context: { cluster: c, user: u, namespace: {{namespaceName}} } }]
            current-context: x
            """);
        return file;
    }

    public void Kill() => _process!.Kill();

    public void Freeze() => LinuxProcess.Freeze([_process!.Id]);

    public void Continue() => Signal.Send(_process!.Id, Signal.Continue);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await Etcd.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        // Each readiness probe runs all of the API server's health checks, so frequent probes would slow down its
        // start.
        await Task.Delay(TimeSpan.FromMilliseconds(100));
        try
        {
            using var response = await http.GetAsync(new Uri($"https://127.0.0.1:{Port}/readyz"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
