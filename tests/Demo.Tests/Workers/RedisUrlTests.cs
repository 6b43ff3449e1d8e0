using AspireElection.DemoPlumbing.Stores;
using StackExchange.Redis;

namespace AspireElection.Tests.Workers;

public sealed class RedisUrlTests
{
    [Fact]
    public void A_configuration_string_whose_password_looks_like_a_URL_is_not_a_URL() =>
        Assert.False(RedisUrl.IsUrl("h:6379,password=a://b"));

    [Theory]
    [InlineData("redis://h", "h:6379")]
    [InlineData("redis://:p%40ss@h:1234/2", "h:1234,password=p@ss,defaultDatabase=2")]
    [InlineData("rediss://u:p@h:6380", "h:6380,user=u,password=p,ssl=true")]
    [InlineData("redis://u:a%2Cb@h", null)]
    [InlineData("redis://u:p@h/zero", null)]
    [InlineData("redis://u:p@h?timeout=5", null)]
    [InlineData("http://u:p@h", null)]
    [InlineData("redis://", null)]
    public void A_valid_Redis_URL_is_converted_to_a_configuration_string_and_an_invalid_one_is_rejected(
        string text, string? settings)
    {
        Assert.True(RedisUrl.IsUrl(text));
        Assert.Equal(settings, RedisUrl.Parse(text));
        if (settings is not null)
            Assert.Single(ConfigurationOptions.Parse(settings).EndPoints);
    }
}
