using AspireElection.Stores;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Stores;

public sealed class NamedConnectionStringTests
{
    [Theory]
    [InlineData("shop-db", "shop_db")]
    [InlineData("shop-db", "shop_db shop-db")]
    [InlineData("shop.eu-db", "shop.eu_db shop_eu_db")]
    [InlineData("shop--db", "shop__db shop_db")]
    [InlineData("1-db", "1_db _1_db")]
    public void A_name_finds_the_same_connection_string_as_in_Aspires_client(string name, string keys)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        foreach (var key in keys.Split(' '))
            builder.Configuration[$"ConnectionStrings:{key}"] = $"Host=localhost;Database={key}";
        builder.AddNpgsqlDataSource(name);
        using var host = builder.Build();

        Assert.Equal(
            host.Services.GetRequiredService<NpgsqlDataSource>().ConnectionString,
            NamedConnectionString.Find(host.Services, name));
    }
}
