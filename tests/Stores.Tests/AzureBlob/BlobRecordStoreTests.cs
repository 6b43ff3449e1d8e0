using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Tracing;
using AspireElection.Stores.Records;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Azure;
using Azure.Core.Diagnostics;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Azure.Storage.Sas;

namespace AspireElection.Tests.AzureBlob;

[Collection(SharedAzurite.Name)]
public sealed class BlobRecordStoreTests(AzuriteServer server) : BlobFacts(server)
{
    [Fact]
    public async Task Reading_a_record_or_the_time_does_not_create_the_container()
    {
        Assert.Null(await Open(Container).ReadAsync(Key, Cancellation));
        var time = await Open(Container).GetTimeAsync(Cancellation);

        Assert.Equal(DateTimeOffset.UtcNow, time.GetValueOrDefault(), TimeSpan.FromMinutes(1));
        Assert.False(await Container.ExistsAsync(Cancellation));
    }

    [Fact]
    public async Task One_of_many_concurrent_writers_wins_each_version_even_if_they_race_to_create_the_container()
    {
        string? version = null;
        for (var round = 0; round < 5; round++)
        {
            var expected = version;
            var versions = await Task.WhenAll(Enumerable.Range(0, 10).Select(writer =>
                Open(Container).WriteAsync(Key, $"{round} {writer}", expected, Cancellation).AsTask()));
            version = Assert.Single(versions.OfType<string>());
            Assert.Equal(
                new StoredRecord($"{round} {Array.IndexOf(versions, version)}", version),
                await Open(Container).ReadAsync(Key, Cancellation));
        }
    }

    [Fact]
    public async Task A_deleted_container_is_re_created_and_no_earlier_version_is_valid_again()
    {
        var (store, versions) = (Open(Container), new HashSet<string>());
        for (var round = 0; round < 10; round++)
        {
            var version = await store.WriteAsync(Key, "same", null, Cancellation);
            Assert.True(versions.Add(Assert.IsType<string>(version)));
            await Container.DeleteAsync(cancellationToken: Cancellation);
            Assert.Null(await store.WriteAsync(Key, "stale", version, Cancellation));
        }
    }

    [Fact]
    public async Task A_write_that_expects_a_deleted_blob_is_a_conflict()
    {
        var version = await Open(Container).WriteAsync(Key, "first", null, Cancellation);
        await Container.DeleteBlobAsync(Key, cancellationToken: Cancellation);

        Assert.Null(await Open(Container).WriteAsync(Key, "stale", version, Cancellation));
        Assert.Null(await Open(Container).ReadAsync(Key, Cancellation));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_SAS_with_read_and_write_permissions_suffices_if_the_container_exists(bool isCredential)
    {
        await Container.CreateAsync(cancellationToken: Cancellation);
        var url = CreateSasUrl(ReadWrite);
        var store = Open(isCredential ? new(Container.Uri, new AzureSasCredential(url.Query)) : new(url));

        Assert.NotNull(await store.GetTimeAsync(Cancellation));
        var version = await store.WriteAsync(Key, "first", null, Cancellation);
        Assert.NotNull(await store.WriteAsync(Key, "second", version, Cancellation));
        Assert.Equal("second", (await store.ReadAsync(Key, Cancellation))?.Value);
    }

    [Fact]
    public async Task Missing_blobs_and_conflicts_are_not_errors_in_the_logs_or_traces_of_the_SDK()
    {
        var (requestId, warnings) = ($"{Guid.NewGuid()}", new ConcurrentQueue<string>());
        var spans = new ConcurrentQueue<Activity>();
        using var events = new AzureEventSourceListener(
            (warning, text) =>
            {
                // The SDK also warns of any response that takes over 3 s.
                if (warning.EventName != "ResponseDelay")
                    warnings.Enqueue(text);
            },
            EventLevel.Warning);
        using var traces = Spans.Listen(spans.Enqueue, "Azure.Core.Http");
        using var scope = HttpPipeline.CreateClientRequestIdScope(requestId);
        var store = Open(Container);

        await store.ReadAsync(Key, Cancellation);
        var first = await store.WriteAsync(Key, "first", null, Cancellation);
        await store.WriteAsync(Key, "second", first, Cancellation);
        Assert.Null(await store.WriteAsync(Key, "exists", null, Cancellation));
        Assert.Null(await store.WriteAsync(Key, "stale", first, Cancellation));

        Assert.DoesNotContain(warnings, IsOwnWarning);
        Assert.Contains(spans, IsOwnSpan);
        Assert.DoesNotContain(spans, IsOwnFailure);

        // The client's own methods show that both listeners would have seen an error.
        await Assert.ThrowsAsync<RequestFailedException>(() => Container.CreateAsync(cancellationToken: Cancellation));
        Assert.Contains(warnings, IsOwnWarning);
        Assert.Contains(spans, IsOwnFailure);

        bool IsOwnWarning(string text) => text.Contains(requestId, StringComparison.Ordinal);
        bool IsOwnSpan(Activity span) => span.TagObjects.Any(tag => requestId.Equals(tag.Value));
        bool IsOwnFailure(Activity span) => IsOwnSpan(span) && span.Status == ActivityStatusCode.Error;
    }

    [Fact]
    public async Task A_wrong_key_is_reported_without_the_key()
    {
        var key = Convert.ToBase64String(Guid.NewGuid().ToByteArray());
        var wrong = Server.ConnectionString.Replace(Server.Password, key, StringComparison.Ordinal);

        var error = await AssertWriteFailsAsync(new(wrong, Container.Name), "check the account key");

        Assert.DoesNotContain(key, error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_SAS_is_reported_with_the_missing_permission()
    {
        await Container.CreateAsync(cancellationToken: Cancellation);
        await AssertWriteFailsAsync(new(CreateSasUrl(BlobContainerSasPermissions.Read)), "read and write permissions");
    }

    [Fact]
    public Task A_missing_container_that_a_SAS_cannot_create_is_reported() =>
        AssertWriteFailsAsync(new(CreateSasUrl(ReadWrite)), "does not exist", "create the container");

    [Fact]
    public async Task A_leased_blob_is_an_error_instead_of_a_conflict_and_keeps_its_value()
    {
        var version = await Open(Container).WriteAsync(Key, "first", null, Cancellation);
        await Container.GetBlobClient(Key).GetBlobLeaseClient()
            .AcquireAsync(BlobLeaseClient.InfiniteLeaseDuration, cancellationToken: Cancellation);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Open(Container).WriteAsync(Key, "second", version, Cancellation).AsTask());

        Assert.Contains($"'{Key}' (412 LeaseIdMissing); another application has leased", error.Message);
        Assert.Equal("first", (await Open(Container).ReadAsync(Key, Cancellation))?.Value);
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_with_its_address()
    {
        using var port = new RefusingPort();
        var url = new UriBuilder(CreateSasUrl(ReadWrite)) { Port = port.Port }.Uri;
        await AssertWriteFailsAsync(new(url), $"127.0.0.1:{port.Port}", "is unreachable");
    }

    private async Task<Exception> AssertWriteFailsAsync(BlobContainerClient client, params string[] expected)
    {
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Open(client).WriteAsync(Key, "value", null, Cancellation).AsTask());
        Assert.All([Container.Name, .. expected], text => Assert.Contains(text, error.Message));
        Assert.DoesNotContain('\n', error.Message);
        Assert.DoesNotContain("sig=", error.ToString());
        return error;
    }
}
