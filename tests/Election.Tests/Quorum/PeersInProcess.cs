using AspireElection.Stores;
using AspireElection.Stores.Quorum;
using AspireElection.Timing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Quorum;

/// <summary>A cluster of in-process peers, each with a separate web server on the loopback interface.</summary>
internal sealed class PeersInProcess : IAsyncDisposable
{
    public const string Key = "a key for tests alone";

    private readonly List<WebApplication> _servers = [];

    private readonly Dictionary<string, Uri> _addresses;

    private PeersInProcess(string folder, Dictionary<string, Uri> addresses) =>
        (Folder, _addresses) = (folder, addresses);

    public string Folder { get; }

    public List<QuorumStore> Stores { get; } = [];

    public static async Task<PeersInProcess> StartAsync(int count, params string[] initial)
    {
        var addresses =
            Enumerable.Range(1, count).ToDictionary(n => $"p{n}", _ => new Uri($"http://127.0.0.1:{FreePorts.Next()}"));
        var peers = new PeersInProcess(Directory.CreateTempSubdirectory("quorum-").FullName, addresses);
        await peers.OpenAsync(initial);
        return peers;
    }

    /// <summary>Stops and restarts all peers, optionally deleting their data.</summary>
    public async Task RestartAsync(bool wiped = false)
    {
        await CloseAsync();
        if (wiped)
            SharedFile.Retry(() => Directory.Delete(Folder, recursive: true));
        await OpenAsync([]);
    }

    public async Task<QuorumClient> ConnectClientAsync(params string[] initial)
    {
        var client = new QuorumClient(_addresses, initial, Key, BootClock.Instance);
        await WaitUntilConnectedAsync(() => client.ListAsync("connected", default));
        client.RequestTimeout = RequestTimeout.Max;
        return client;
    }

    public static void MapQuorum(WebApplication server, QuorumStore store)
    {
        server.UseWebSockets();
        server.Map("/quorum", async (HttpContext context) =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            await store.ServeAsync(socket, context.RequestAborted);
        });
    }

    /// <summary>Creates a second store that claims to be the first peer, with a separate data folder.</summary>
    public QuorumStore CreateOutsider(string key = Key, params string[] initial) => new(
        new QuorumOptions
        {
            NodeId = "p1",
            Peers = _addresses,
            DataDirectory = Path.Combine(Folder, $"strange-{Guid.NewGuid():N}"),
            ClusterKey = key,
            InitialLeaders = initial,
        },
        BootClock.Instance);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        SharedFile.Retry(() => Directory.Delete(Folder, recursive: true));
    }

    private async Task OpenAsync(string[] initial)
    {
        foreach (var id in _addresses.Keys)
        {
            var store = new QuorumStore(
                new QuorumOptions
                {
                    NodeId = id,
                    Peers = _addresses,
                    DataDirectory = Folder,
                    ClusterKey = Key,
                    InitialLeaders = initial,
                },
                BootClock.Instance);
            Stores.Add(store);
            await ServeAsync(_addresses[id], store);
        }

        foreach (var store in Stores)
        {
            await WaitUntilConnectedAsync(() => store.ListAsync("connected", default).AsTask());
            // A node repeats a request that a stalled peer has missed, but a test that calls the store does not.
            store.MajorityTimeout = RequestTimeout.Max;
        }
    }

    /// <summary>
    /// Waits until a request reaches a majority. Connecting can be slow when other tests keep all cores busy, and no
    /// test measures the time to connect.
    /// </summary>
    private static async Task WaitUntilConnectedAsync(Func<Task> request)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await request();
                return;
            }
            catch (StoreUnavailableException) when (attempt < 40)
            {
                // Retry without a delay, because each attempt already waits for its timeout.
            }
        }
    }

    private async Task CloseAsync()
    {
        foreach (var store in Stores)
            await store.DisposeAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
        Stores.Clear();
        _servers.Clear();
    }

    private async Task ServeAsync(Uri address, QuorumStore store)
    {
        // The other WebApplication builders read and watch configuration files, which is costly with hundreds of test
        // servers.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls(address.GetLeftPart(UriPartial.Authority));
        var server = builder.Build();
        MapQuorum(server, store);
        _servers.Add(server);
        await server.StartAsync();
    }
}
