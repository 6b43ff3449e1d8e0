using System.Text.Json;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Benchmarks;

/// <summary>The servers that all parts of a benchmark run share. Each server starts on first use.</summary>
internal sealed class Servers : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<IAsyncDisposable> _started = [];
    private readonly Lazy<DirectoryInfo> _folder = new(() => Directory.CreateTempSubdirectory("bench-"));
    private Task<RedisServer>? _redis;
    private Task<PostgresServer>? _postgres;
    private Task<EtcdServer>? _etcd;
    private Task<MariaDbServer>? _mariaDb;
    private Task<AzuriteServer>? _azurite;
    private Task<KubernetesServer>? _kubernetes;

    public Task<RedisServer> RedisAsync() => StartOnce(ref _redis, () => new RedisServer());

    /// <summary>Returns the PostgreSQL server, which accepts 300 connections.</summary>
    public Task<PostgresServer> PostgresAsync() => StartOnce(ref _postgres, () => new PostgresServer());

    /// <summary>
    /// Returns the etcd server. It uses the default timeouts, so the minimum lease duration is two seconds.
    /// </summary>
    public Task<EtcdServer> EtcdAsync() => StartOnce(ref _etcd, EtcdServer.WithDefaultTiming);

    public Task<MariaDbServer> MariaDbAsync() => StartOnce(ref _mariaDb, () => new MariaDbServer());

    public Task<AzuriteServer> AzuriteAsync() => StartOnce(ref _azurite, () => new AzuriteServer());

    /// <summary>Returns a Kubernetes API server that runs without a cluster.</summary>
    public Task<KubernetesServer> KubernetesAsync() => _kubernetes ??= StartKubernetesAsync();

    /// <summary>
    /// Writes a kubeconfig file that reaches the API server through the given port, and returns its path.
    /// </summary>
    public string Kubeconfig(int port) => KubernetesServer.Kubeconfig(NewFolder(), port);

    public string NewFolder() => _folder.Value.CreateSubdirectory(Path.GetRandomFileName()).FullName;

    /// <summary>Creates an empty database and returns its connection string.</summary>
    public async Task<string> NewDatabaseAsync()
    {
        var (server, name) = (await PostgresAsync(), $"bench_{Guid.NewGuid():N}");
        await server.QueryAsync($"CREATE DATABASE {name}");
        return new NpgsqlConnectionStringBuilder(server.ConnectionString) { Database = name }.ConnectionString;
    }

    /// <summary>Returns the versions of the servers that were started.</summary>
    public async Task<IReadOnlyDictionary<string, string>> VersionsAsync()
    {
        var versions = new Dictionary<string, string>();
        if (_redis is { IsCompletedSuccessfully: true })
        {
            using var redis = await ConnectionMultiplexer.ConnectAsync((await _redis).ConnectionString);
            versions["Redis"] = redis.GetServer(redis.GetEndPoints()[0]).Version.ToString();
        }

        if (_postgres is { IsCompletedSuccessfully: true })
            versions["PostgreSQL"] = $"{await (await _postgres).QueryAsync("SHOW server_version")}".Split(' ')[0];
        if (_etcd is { IsCompletedSuccessfully: true })
        {
            using var http = new HttpClient();
            using var response =
                JsonDocument.Parse(await http.GetStringAsync($"{(await _etcd).ConnectionString}/version"));
            versions["etcd"] = response.RootElement.GetProperty("etcdserver").GetString()!;
        }

        if (_mariaDb is { IsCompletedSuccessfully: true })
            versions["MariaDB"] = $"{await (await _mariaDb).QueryAsync("SELECT version()")}".Split('-')[0];
        if (_azurite is { IsCompletedSuccessfully: true })
        {
            var properties = await new BlobServiceClient((await _azurite).ConnectionString).GetPropertiesAsync();
            if (properties.GetRawResponse().Headers.TryGetValue("Server", out var product))
                versions["Azurite"] = product.Split('/')[^1];
        }

        return versions;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _started)
            await server.DisposeAsync();
        if (_folder.IsValueCreated)
            _folder.Value.Delete(recursive: true);
    }

    private async Task<KubernetesServer> StartKubernetesAsync()
    {
        var server = new KubernetesServer();
        _started.Add(server);
        await server.StartWithEtcdAsync();
        return server;
    }

    /// <summary>Starts a server once, even if concurrent measurements request it at the same time.</summary>
    private Task<T> StartOnce<T>(ref Task<T>? started, Func<T> create)
        where T : RealServer
    {
        lock (_gate)
            return started ??= StartAsync(create());
    }

    private async Task<T> StartAsync<T>(T server)
        where T : RealServer
    {
        _started.Add(server);
        await server.StartAsync();
        return server;
    }
}
