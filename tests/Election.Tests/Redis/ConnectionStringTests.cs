using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("redis://h", "h:6379")]
    [InlineData("REDIS://[::1]/\r\n", "[::1]:6379")]
    [InlineData("redis://:p%40ss@h:1234/2", "h:1234,password=p@ss,defaultDatabase=2")]
    [InlineData("rediss://u:p@h:6380", "h:6380,user=u,password=p,ssl=true")]
    [InlineData("redis:6379", "redis:6379")]
    [InlineData("redis,other,password=p", "redis,other,password=p")]
    [InlineData("password=a://b,h:6379", "h:6379,password=a://b")]
    [InlineData("!/run/my redis.sock", "!/run/my redis.sock")]
    public void A_valid_string_has_the_options_of_its_equivalent_and_is_not_masked(string text, string equivalent)
    {
        var read = RedisStoreOptions.Read(text);

        Assert.Null(read.Problem);
        Assert.False(read.Address.IsDoubtful);
        Assert.Equal(
            ConfigurationOptions.Parse(equivalent).ToString(includePassword: true),
            read.CreateOptions().ToString(includePassword: true));
    }

    [Theory]
    [InlineData("redis://u:p@h/zero")]
    [InlineData("redis://u:p@h?timeout=5")]
    [InlineData("redis://u:p@h:1,ssl=true")]
    [InlineData("http://u:p@h")]
    [InlineData("redis://")]
    public void An_invalid_URL_is_rejected(string text) =>
        Assert.StartsWith("is not a valid Redis URL", RedisStoreOptions.Read(text).Problem);

    [Fact]
    public void A_host_without_a_port_after_the_password_is_used_but_masked_and_its_timeouts_are_recognized()
    {
        var read = RedisStoreOptions.Read("password=a,tail");
        var servers = read.CreateOptions().EndPoints;
        var timeout = new TimeoutException("tail");

        var error = read.Address.CreateException(read.Address.Describe(servers), "failed", timeout);

        Assert.Single(servers);
        Assert.DoesNotContain("tail", error.ToString());
        Assert.IsType<TimeoutException>(error.InnerException);
    }
}
