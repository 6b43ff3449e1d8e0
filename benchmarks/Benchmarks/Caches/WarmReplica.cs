using AspireElection.Benchmarks.Parts;
using AspireElection.Caching;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Benchmarks.Caches;

/// <summary>A host with a <see cref="WarmCache{T}"/>.</summary>
internal sealed class WarmReplica : ICacheReplica
{
    private readonly string _election;
    private readonly IHost _host;
    private readonly WarmCache<PriceList> _cache;

    public WarmReplica(CacheSetup setup, int node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:redis"] = setup.Redis;
        builder.AddElection(setup.Name, options => options.NodeId = $"node-{node}").UseRedis("redis").AddCacheWarming(
            "prices",
            setup.Period,
            (_, token) => setup.Source.LoadAsync(token),
            options => options.MaxAge = setup.MaxAge);
        _election = setup.Name;
        _host = builder.Build();
        _cache = _host.Services.GetRequiredService<WarmCache<PriceList>>();
    }

    public bool IsLeader => _host.GetElection(_election).IsLeader;

    public Task StartAsync(CancellationToken token) => _host.StartAsync(token);

    public ValueTask<PriceList> GetAsync() => _cache.GetAsync();

    public Task RefreshAsync() => _cache.RefreshAsync().AsTask();

    public ValueTask DisposeAsync() => new(SqlStatements.StopAsync(_host));
}
