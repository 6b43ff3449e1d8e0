using System.Text;
using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>A row has a blob's container, name and contents.</summary>
internal sealed class BlobFixtureStore(AzuriteServer server) : FixtureStore
{
    private readonly BlobServiceClient _account = new(server.ConnectionString);

    public override string Name => "azure-blob";

    public override void Use(ElectionBuilder election) => election.UseAzureBlob(options =>
    {
        options.ConnectionString = server.ConnectionString;
        options.PollPeriod = TimeSpan.FromMilliseconds(100);
    });

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        await foreach (var container in ListContainersAsync())
        {
            await foreach (var blob in container.GetBlobsAsync())
            {
                var content = (await container.GetBlobClient(blob.Name).DownloadContentAsync()).Value.Content;
                yield return new(
                    Encoding.UTF8.GetBytes(container.Name), Encoding.UTF8.GetBytes(blob.Name), content.ToArray());
            }
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        await foreach (var container in ListContainersAsync())
            await container.DeleteAsync();

        foreach (var blobs in rows.GroupBy(row => row[0]))
        {
            var container = (await _account.CreateBlobContainerAsync(blobs.Key)).Value;
            foreach (var row in blobs)
                await container.UploadBlobAsync(row[1], new BinaryData(row.GetBytes(2)));
        }
    }

    private IAsyncEnumerable<BlobContainerClient> ListContainersAsync() =>
        _account.GetBlobContainersAsync().Select(container => _account.GetBlobContainerClient(container.Name));
}
