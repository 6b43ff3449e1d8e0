using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Partitions;

public sealed class UnsupportedStoreTests
{
    [Theory]
    [InlineData("etcd")]
    [InlineData("kubernetes")]
    [InlineData("quorum")]
    [InlineData("azureblob")]
    public async Task A_store_without_partitions_fails_startup_and_names_the_alternatives(string store)
    {
        using var absent = new RefusingPort();
        using var folder = new LockFolder();
        var address = new Uri($"http://127.0.0.1:{absent.Port}");
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.AddSingleton<PartitionJournal>();
        var election = builder.AddElection("shop", options => options.NodeId = "a")
            .AddPartitionedService<PartitionJournal.Service>(4);
        _ = store switch
        {
            "etcd" => election.UseEtcd(options => options.Endpoints.Add(address)),
            "kubernetes" => election.UseKubernetes(options =>
                options.KubeConfigPath = KubernetesServer.Kubeconfig(folder.Path, absent.Port)),
            "quorum" => election.UseQuorum(options =>
            {
                (options.NodeId, options.Peers) = ("a", new Dictionary<string, Uri> { ["a"] = address });
                (options.DataDirectory, options.ClusterKey) = (folder.Path, "a key only for tests");
            }),
            _ => election.UseAzureBlob(new Azure.Storage.Blobs.BlobContainerClient(new Uri(address, "account/shop"))),
        };
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Equal(
            $"Partitions of election 'shop': the {store} store does not run partitioned services or jobs " +
            "('Service'); add them to an election on Redis, PostgreSQL, a SQL database or files",
            error.Message);
    }
}
