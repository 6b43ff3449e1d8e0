using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

public sealed class MultiplexingTests
{
    /// <summary>Enables multiplexing in a run on the minimum drivers. Npgsql 11 rejects the keyword.</summary>
    internal static string Setting { get; } =
        new NpgsqlConnectionStringBuilder().ContainsKey("Multiplexing") ? "Multiplexing=true" : "";

    [Fact]
    public void Multiplexing_is_disabled_if_the_driver_has_it()
    {
        var settings = new NpgsqlConnectionStringBuilder(Setting);
        Assert.Equal(Setting != "", Multiplexing.IsEnabled(settings));

        Multiplexing.Disable(settings);

        Assert.DoesNotContain("Multiplexing=true", settings.ConnectionString, StringComparison.OrdinalIgnoreCase);
    }
}
