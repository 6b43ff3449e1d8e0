using AspireElection.Stores.AzureBlob;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;
using Azure.Storage.Sas;

namespace AspireElection.Tests.AzureBlob;

/// <summary>The tests of this collection share one Azurite, and each uses a unique container.</summary>
[CollectionDefinition(Name)]
public sealed class SharedAzurite : ICollectionFixture<AzuriteServer>
{
    public const string Name = "azurite";
}

/// <summary>The base class of tests that use a container on Azurite, which does not exist at first.</summary>
public abstract class BlobFacts(AzuriteServer server)
{
    protected const string Key = "shop.lease";

    protected const BlobContainerSasPermissions ReadWrite =
        BlobContainerSasPermissions.Read | BlobContainerSasPermissions.Write;

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected AzuriteServer Server => server;

    /// <summary>A client with the account key.</summary>
    protected BlobContainerClient Container { get; } = new(server.ConnectionString, $"c{Guid.NewGuid():N}");

    private protected static BlobRecordStore Open(BlobContainerClient container) => new(container, TimeProvider.System);

    protected Uri CreateSasUrl(BlobContainerSasPermissions permissions) =>
        Container.GenerateSasUri(permissions, DateTimeOffset.UtcNow.AddHours(1));
}
