using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

public sealed class MultiplexingTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("Multiplexing=false", false)]
    [InlineData("multiplexing=True", true)]
    public void The_setting_is_read_and_disabled_by_its_keyword(string connectionString, bool isEnabled)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        Assert.Equal(isEnabled, Multiplexing.IsEnabled(settings));

        Multiplexing.Disable(settings);

        Assert.False(new NpgsqlConnectionStringBuilder(settings.ConnectionString).Multiplexing);
    }
}
