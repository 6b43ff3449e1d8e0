using Azure.Storage.Blobs;

namespace AspireElection.Tests.Servers;

/// <summary>Checks that the servers keep and lose their data as the fault tests assume.</summary>
public sealed class RestartedServerTests
{
    [Theory, InlineData("mariadb"), InlineData("mysql")]
    public async Task A_database_keeps_its_tables_until_it_restarts_without_its_data(string kind)
    {
        await using MySqlProtocolServer server = kind == "mariadb" ? new MariaDbServer() : new MySqlServer();
        await server.StartAsync();
        await server.QueryAsync("CREATE TABLE kept (id int)");

        await server.RestartAsync(keepData: true);
        Assert.Equal("kept", await server.QueryAsync("SHOW TABLES"));

        await server.RestartAsync(keepData: false);
        Assert.Null(await server.QueryAsync("SHOW TABLES"));
    }

    [Fact]
    public async Task Azurite_keeps_its_containers_until_it_restarts_without_its_data()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using var server = new AzuriteServer();
        await server.StartAsync();
        var container = new BlobContainerClient(server.ConnectionString, "kept");
        await container.CreateAsync(cancellationToken: cancellation);

        await server.RestartAsync(keepData: true);
        Assert.True(await container.ExistsAsync(cancellation));

        await server.RestartAsync(keepData: false);
        Assert.False(await container.ExistsAsync(cancellation));
    }
}
