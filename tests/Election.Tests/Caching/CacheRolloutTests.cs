using System.Text.Json.Serialization;
using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Caching;

/// <summary>What replicas serve while builds with different types, or of different releases, share a cache.</summary>
public sealed class CacheRolloutTests : SimulatedHostTests
{
    private const string Name = "catalog";

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(5);

    private SimulatedRedis Redis => field ??= new(World.Clock, new Random(1));

    [Fact]
    public void A_new_property_that_JSON_may_omit_is_not_served_as_null() => Run(async () =>
    {
        await using var old = await LeadAsync(new Product("old"));
        await using var next = await StartAsync("next", new NotedProduct("next", "organic"));

        Assert.Equal((new NotedProduct("next", "organic"), false), await ReadAsync<NotedProduct>(next));
        await next.UntilLoggedAsync("NotedProduct.Note");
    });

    [Fact]
    public void A_reader_with_a_new_property_that_JSON_may_omit_fails_with_its_name() => Run(async () =>
    {
        await using var old = await LeadAsync(new Product("old"));
        await using var reader = await StartReaderAsync<NotedProduct>();

        var error = await Assert.ThrowsAsync<TimeoutException>(() => ReadAsync<NotedProduct>(reader));

        Assert.Contains("NotedProduct.Note", error.Message);
    });

    [Fact]
    public void An_omitted_property_of_the_writer_is_served_as_null_and_a_smaller_type_ignores_it() => Run(async () =>
    {
        await using var leader = await LeadAsync(new NotedProduct("old", Note: null));
        await using var follower = await StartAsync("follower", new NotedProduct("follower", "organic"));
        await using var reader = await StartReaderAsync<Product>();

        Assert.Equal((new NotedProduct("old", Note: null), true), await ReadAsync<NotedProduct>(follower));
        Assert.Equal((new Product("old"), true), await ReadAsync<Product>(reader));
    });

    [Fact]
    public void A_value_without_a_description_is_served_only_by_a_reader_without_a_loader() => Run(async () =>
    {
        Redis.HasShortVersions = true;
        await using var old = await LeadAsync(new Product("old"));
        await using var next = await StartAsync("next", new Product("next"));
        await using var reader = await StartReaderAsync<Product>();

        Assert.Equal((new Product("next"), false), await ReadAsync<Product>(next));
        Assert.Equal((new Product("old"), true), await ReadAsync<Product>(reader));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_leader_immediately_replaces_a_value_that_its_build_cannot_use(bool lacksDescription) =>
        Run(async () =>
        {
            Redis.HasShortVersions = lacksDescription;
            await using var old = await LeadAsync(new Product("old"));
            await using var one = await StartAsync("one", new NotedProduct("one", "organic"));
            await using var two = await StartAsync("two", new NotedProduct("two", "organic"));
            await World.DelayAsync(Moment);
            Redis.HasShortVersions = false;

            await old.Host.StopAsync();
            await World.DelayAsync(Moment);

            var shared = (new NotedProduct(one.Node.Leader!.NodeId, "organic"), true);
            Assert.Equal(shared, await ReadAsync<NotedProduct>(one));
            Assert.Equal(shared, await ReadAsync<NotedProduct>(two));
        });

    private static async Task<(T Value, bool IsShared)> ReadAsync<T>(Replica replica)
    {
        var entry = await replica.Host.Services.GetRequiredService<WarmCache<T>>().GetEntryAsync();
        return (entry.Value, entry.Term != 0);
    }

    private async Task<Replica> LeadAsync<T>(T value)
    {
        var leader = await Create("old", election => AddLoader(election, value)).LeadAsync();
        await ReadAsync<T>(leader);
        return leader;
    }

    private Task<Replica> StartAsync<T>(string node, T value) =>
        Create(node, election => AddLoader(election, value)).StartAsync();

    private Task<Replica> StartReaderAsync<T>() =>
        Create("reader", election => election.AddWarmCache<T>(Name)).StartAsync();

    private static ElectionBuilder AddLoader<T>(ElectionBuilder election, T value) =>
        election.AddCacheWarming(Name, Period, (_, _) => Task.FromResult(value));

    private Replica Create(string node, Func<ElectionBuilder, ElectionBuilder> addCache) => new(
        node,
        Store,
        election => addCache(election).Services.AddSingleton<ISharedValue>(Redis),
        options => options.LeaseDuration = Replica.DefaultLeaseDuration);

    private sealed record Product(string LoadedBy);

    private sealed record NotedProduct(
        string LoadedBy, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note);
}
