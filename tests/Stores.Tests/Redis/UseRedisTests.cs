using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Redis;

/// <summary>Tests <c>UseRedis</c> with options on a host, as an application would call it.</summary>
public sealed class UseRedisTests(RedisServer server) : RedisTests(server)
{
    private readonly string _prefix = $"{Guid.NewGuid():N}:";

    [Fact]
    public Task Hosts_with_a_connection_string_hand_over_leadership_under_their_key_prefix() =>
        AssertHandoverAsync(election => election.UseRedis(options =>
        {
            options.ConnectionString = Server.ConnectionString;
            options.KeyPrefix = _prefix;
        }));

    [Fact]
    public Task Hosts_with_a_connection_name_hand_over_leadership_under_their_key_prefix() =>
        AssertHandoverAsync(election => election.WithConnectionString("redis", Server.ConnectionString)
            .UseRedis("redis", options => options.KeyPrefix = _prefix));

    [Fact]
    public Task A_connection_string_in_the_options_takes_precedence_over_the_name() =>
        AssertHandoverAsync(election => election.UseRedis("missing", options =>
            (options.ConnectionString, options.KeyPrefix) = (Server.ConnectionString, _prefix)));

    [Fact]
    public Task Hosts_with_an_existing_client_hand_over_leadership_under_their_key_prefix() =>
        AssertHandoverAsync(election => election.UseRedis(Admin.Multiplexer, options => options.KeyPrefix = _prefix));

    [Fact]
    public Task Options_without_a_connection_string_use_the_client_of_the_host() =>
        AssertHandoverAsync(election =>
        {
            election.Services.AddSingleton(Admin.Multiplexer);
            election.UseRedis(options => options.KeyPrefix = _prefix);
        });

    private async Task AssertHandoverAsync(Action<ElectionBuilder> useStore)
    {
        await TwoHosts.AssertHandoverAsync(useStore);
        Assert.NotEmpty(Admin.Multiplexer.GetServers()[0].Keys(pattern: $"{_prefix}election:*"));
    }
}
