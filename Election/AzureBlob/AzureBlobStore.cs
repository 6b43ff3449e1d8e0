using AspireElection.Stores.Records;
using AspireElection.Timing;
using Azure.Storage.Blobs;

namespace AspireElection.Stores.AzureBlob;

/// <summary>
/// Creates Azure Blob Storage stores for applications without a host. With a host, call <c>UseAzureBlob</c>.
/// </summary>
public static class AzureBlobStore
{
    internal const string Kind = "azureblob";

    /// <summary>Creates a store from a connection string. No request is sent until it is first used.</summary>
    /// <param name="connectionString">
    /// A storage connection string with a key or SAS, or the URL of an account or container with a SAS.
    /// </param>
    /// <param name="options">The options, or null for the defaults. Later changes have no effect.</param>
    /// <exception cref="ArgumentException">
    /// An option or the connection string is invalid, it has no credential, or its endpoint is a read-only secondary.
    /// </exception>
    public static RecordElectionStore Create(string connectionString, AzureBlobStoreOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        options = Validate(options);
        var container = BlobConnectionString.Parse(connectionString, options.ContainerOrDefault);
        return BlobConnectionString.HasCredential(container)
            ? Create(container, options)
            : throw new ArgumentException(
                "The connection string has neither a key nor a SAS; pass a client that has a credential.",
                nameof(connectionString));
    }

    /// <summary>Creates a store in a container of an account. No request is sent until it is first used.</summary>
    /// <param name="account">The client, whose credential and transport are used. Its retry options are not.</param>
    /// <param name="options">The options, or null for the defaults. Later changes have no effect.</param>
    /// <exception cref="ArgumentException">An option is invalid, or the endpoint is a read-only secondary.</exception>
    public static RecordElectionStore Create(BlobServiceClient account, AzureBlobStoreOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(account);
        options = Validate(options);
        return Create(account.GetBlobContainerClient(options.ContainerOrDefault), options);
    }

    /// <summary>Creates a store in a container. No request is sent until it is first used.</summary>
    /// <param name="container">The client, whose credential and transport are used. Its retry options are not.</param>
    /// <param name="options">The options, or null for the defaults. Later changes have no effect.</param>
    /// <exception cref="ArgumentException">An option is invalid, or the endpoint is a read-only secondary.</exception>
    public static RecordElectionStore Create(BlobContainerClient container, AzureBlobStoreOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(container);
        options = Validate(options);
        CheckContainer(container, options);
        return new(new BlobRecordStore(container, BootClock.Instance), new()
        {
            Kind = Kind,
            MaxPartitions = 0,
            PollPeriod = options.PollPeriod,
        });
    }

    /// <exception cref="ArgumentException">The container cannot be used, or is not the configured one.</exception>
    internal static void CheckContainer(BlobContainerClient container, AzureBlobStoreOptions options)
    {
        var name = container.Uri.Segments[^1].TrimEnd('/');
        if (!AzureBlobStoreOptions.IsContainerName(name))
        {
            throw new ArgumentException(
                $"the container name {UntrustedText.Name(name)} is invalid; {AzureBlobStoreOptions.ContainerNameRule}");
        }

        if (options.Container is { } configured && configured != name)
        {
            throw new ArgumentException(
                $"{nameof(options.Container)} is '{configured}', but the client or connection string names the " +
                $"container '{name}'; remove one of them");
        }

        // An account's name has no hyphen. It is the first label of the host or, on an emulator, the first segment.
        string[] accountNames = [container.Uri.Host.Split('.')[0], .. container.Uri.Segments[..^1]];
        if (accountNames.Any(account => account.TrimEnd('/').EndsWith("-secondary", StringComparison.Ordinal)))
        {
            throw new ArgumentException(
                $"{BlobErrors.Describe(container.Uri)} is on a read-only secondary endpoint, whose data may be " +
                "stale; use the account's primary endpoint");
        }
    }

    private static AzureBlobStoreOptions Validate(AzureBlobStoreOptions? options) =>
        options?.Validate(hasClient: true).FirstOrDefault() is { } problem
            ? throw new ArgumentException(problem, nameof(options))
            : options ?? new();
}
