using AspireElection.Hosting;
using AspireElection.Stores.AzureBlob;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.AzureBlob;

/// <summary>Tests <c>UseAzureBlob</c> on hosts, as an application would call it.</summary>
[Collection(SharedAzurite.Name)]
public sealed class UseAzureBlobTests(AzuriteServer server) : BlobFacts(server)
{
    private BlobServiceClient Account => new(Server.ConnectionString);

    [Fact]
    public Task Hosts_with_the_connection_string_of_an_Aspire_container_hand_over_leadership() =>
        AssertHandoverAsync(election => election
            .WithConnectionString("blobs", $"{Server.ConnectionString};ContainerName={Container.Name}")
            .UseAzureBlob("blobs"));

    [Fact]
    public Task Hosts_with_an_endpoint_and_an_unkeyed_client_hand_over_leadership() => AssertHandoverAsync(election =>
    {
        election.Services.AddSingleton(Account);
        election.WithConnectionString("blobs", $"{Account.Uri}/")
            .UseAzureBlob("blobs", options => options.Container = Container.Name);
    });

    [Fact]
    public async Task Hosts_with_the_SAS_URL_of_a_container_hand_over_leadership()
    {
        await Container.CreateAsync(cancellationToken: Cancellation);
        await AssertHandoverAsync(election =>
            election.UseAzureBlob(options => options.ConnectionString = CreateSasUrl(ReadWrite).AbsoluteUri));
    }

    [Fact]
    public void Elections_share_a_store_if_they_use_the_same_container()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection("a").UseAzureBlob(Container);
        builder.AddElection("b").UseAzureBlob(Account, options => options.Container = Container.Name);
        builder.AddElection("c").UseAzureBlob(_ => Account.GetBlobContainerClient("other"));
        using var host = builder.Build();

        Assert.Same(host.GetElection("a").Store, host.GetElection("b").Store);
        Assert.NotSame(host.GetElection("a").Store, host.GetElection("c").Store);
        Assert.Equal("azureblob", host.GetElection("a").Store.Kind);
    }

    [Fact]
    public async Task A_store_without_a_host_elects_a_leader()
    {
        await using var store = AzureBlobStore.Create(Server.ConnectionString, new() { Container = Container.Name });
        await using var candidate = new Candidate("shop", store, new ElectionOptions { NodeId = "node-1" });

        await candidate.UntilLeadingAsync(Cancellation).WaitAsync(TimingBounds.Generous, Cancellation);

        Assert.True(await Container.GetBlobClient(Key).ExistsAsync(Cancellation));
    }

    private async Task AssertHandoverAsync(Action<ElectionBuilder> useStore)
    {
        await TwoHosts.AssertHandoverAsync(useStore);
        Assert.True(await Container.GetBlobClient("jobs.lease").ExistsAsync(Cancellation));
    }
}
