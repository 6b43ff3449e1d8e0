using AspireElection.Conformance;
using AspireElection.Stores.AzureBlob;
using AspireElection.Stores.Records;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;

namespace AspireElection.Tests.AzureBlob;

[Suite(TestSuite.Conformance)]
public sealed class AzureBlobConformance(AzuriteServer server) : RecordStoreConformance, IClassFixture<AzuriteServer>
{
    private readonly BlobContainerClient _container = new(server.ConnectionString, $"c{Guid.NewGuid():N}");

    protected override Func<Task>? Wipe => () => _container.DeleteIfExistsAsync();

    protected override Task<IRecordStore> CreateRecordStoreAsync() =>
        Task.FromResult<IRecordStore>(new BlobRecordStore(_container, Clock));
}
