using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Stores.AzureBlob;

/// <summary>Finds an election's container among the clients and connection strings of a host.</summary>
/// <remarks>
/// It never guesses, because nodes that use different containers would each elect a leader. A name therefore selects an
/// unkeyed client only if the connection string of that name has the same endpoint.
/// </remarks>
/// <param name="services">The host's services.</param>
/// <param name="election">The name of the election.</param>
/// <param name="options">The store's options.</param>
/// <param name="onReplaced">Called if a registered client replaces a connection string without credentials.</param>
internal sealed class RegisteredClients(
    IServiceProvider services, string election, AzureBlobStoreOptions options, Action? onReplaced = null)
{
    /// <param name="name">A service key or the name of a connection string, or null for the unkeyed client.</param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    /// <exception cref="InvalidOperationException">The host has no such client, or has two.</exception>
    public BlobContainerClient Find(string? name)
    {
        if (options.ConnectionString is { } configured)
            return Connect(configured, $"{nameof(AzureBlobStoreOptions)}.{nameof(options.ConnectionString)}");
        if (name is null)
        {
            return Choose(services.GetService<BlobContainerClient>(), services.GetService<BlobServiceClient>())
                ?? throw CreateException(
                    $"the host has no {nameof(BlobServiceClient)} or {nameof(BlobContainerClient)}; register one, or " +
                    "pass it or the name of a connection string to UseAzureBlob");
        }

        var container = services.GetKeyedService<BlobContainerClient>(name);
        if (Choose(container, services.GetKeyedService<BlobServiceClient>(name)) is { } keyed)
            return keyed;

        var named = NamedConnectionString.Find(services, name) ?? throw CreateException(
            $"the host has neither a blob client with the key {UntrustedText.Name(name)} nor a connection string " +
            "of that name; add one, or call UseAzureBlob() without a name to use the unkeyed client");
        return Connect(named, NamedConnectionString.Setting(name));
    }

    private BlobContainerClient? Choose(BlobContainerClient? container, BlobServiceClient? account) =>
        container is not null && account is not null
            ? throw CreateException(
                $"the host has both a {nameof(BlobServiceClient)} and a {nameof(BlobContainerClient)}; pass a " +
                "function that returns the election's container to UseAzureBlob")
            : container ?? account?.GetBlobContainerClient(options.ContainerOrDefault);

    private BlobContainerClient Connect(string connectionString, string setting)
    {
        var parsed = BlobConnectionString.Parse(connectionString, options.ContainerOrDefault, setting);
        AzureBlobStore.CheckContainer(parsed, options);
        if (BlobConnectionString.HasCredential(parsed))
            return parsed;
        var address = BlobErrors.GetAddress(parsed.Uri);
        var registered = ListUnkeyed(parsed.Name)
            .FirstOrDefault(client => BlobErrors.GetAddress(client.Uri) == address)
            ?? throw CreateException(
                $"the connection string for {BlobErrors.Describe(parsed.Uri)} has neither a key nor a SAS, and the " +
                $"host has no client for that account; register a {nameof(BlobServiceClient)} with a credential, " +
                "for example with AddAzureBlobServiceClient");
        onReplaced?.Invoke();
        return registered;
    }

    private IEnumerable<BlobContainerClient> ListUnkeyed(string container)
    {
        if (services.GetService<BlobServiceClient>() is { } account)
            yield return account.GetBlobContainerClient(container);
        if (services.GetService<BlobContainerClient>() is { } sibling)
            yield return sibling.GetParentBlobServiceClient().GetBlobContainerClient(container);
    }

    private InvalidOperationException CreateException(string problem) => new($"Election '{election}': {problem}.");
}
