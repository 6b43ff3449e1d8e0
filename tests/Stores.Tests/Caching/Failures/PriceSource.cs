using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Hosting;
using AspireElection.Tests.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Caching;

public enum PriceLoader
{
    List,
    DeferredSelect,
    EntityFrameworkQuery,
    GraphWithIgnoredCycles,
    UnwritableValue,
}

/// <summary>A database with two prices, and the ways in which an application may load them into a cache.</summary>
internal sealed class PriceSource : IDisposable
{
    /// <summary>Mapping a row with this price throws.</summary>
    public const int Invalid = -1;

    private static readonly JsonSerializerOptions s_ignoringCycles =
        new(JsonSerializerOptions.Web) { ReferenceHandler = ReferenceHandler.IgnoreCycles };

    private readonly LockFolder _folder = new();
    private readonly PriceLoader _loader;
    private readonly DbContextOptions _options;

    public PriceSource(PriceLoader loader)
    {
        _loader = loader;
        _options = new DbContextOptionsBuilder().UseSqlite($"Data Source={_folder.Path}/shop.db;Pooling=false").Options;
        using var shop = new ShopContext(_options);
        shop.Database.EnsureCreated();
        shop.Orders.AddRange(new Order { Id = 1, Quantity = 1 }, new Order { Id = 2, Quantity = 1 });
        shop.SaveChanges();
    }

    public void SetLastPrice(int price)
    {
        using var shop = new ShopContext(_options);
        shop.Orders.Where(row => row.Id == 2).ExecuteUpdate(set => set.SetProperty(row => row.Quantity, price));
    }

    public void AddCache(ElectionBuilder election)
    {
        election.Services.AddScoped(_ => new ShopContext(_options));
        election.AddCacheWarming("prices", TimeSpan.FromMinutes(10), LoadAsync, options =>
        {
            options.ConnectionName = "redis";
            if (_loader == PriceLoader.GraphWithIgnoredCycles)
                options.JsonTypeInfo = s_ignoringCycles.GetTypeInfo<PriceList>();
        });
    }

    public void Dispose() => _folder.Dispose();

    private static Price Map(Order row) =>
        row.Quantity == Invalid ? throw new InvalidDataException("The price is invalid.") : new(row.Quantity);

    private async Task<PriceList> LoadAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        var query = services.GetRequiredService<ShopContext>().Orders.AsNoTracking().OrderBy(row => row.Id);
        var prices = (await query.ToListAsync(cancellationToken)).Select(Map);
        var list = new PriceList();
        list.Prices = _loader switch
        {
            PriceLoader.List => prices.ToList(),
            PriceLoader.DeferredSelect => prices,
            PriceLoader.EntityFrameworkQuery => query.Select(row => Map(row)),
            PriceLoader.GraphWithIgnoredCycles => prices.Select(price => price with { Owner = list }).ToList(),
            _ => prices.Select(price => price with { Till = IPAddress.Loopback }),
        };
        return list;
    }

    internal sealed class PriceList
    {
        public IEnumerable<Price> Prices { get; set; } = [];
    }

    internal sealed record Price(int Amount, PriceList? Owner = null, IPAddress? Till = null);
}
