using AspireElection.Stores;
using AspireElection.Stores.AzureBlob;
using AspireElection.Stores.Records;
using Azure.Storage.Blobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods that use Azure Blob Storage as the store of an election.</summary>
/// <remarks>
/// Elections of one host that have the same container and poll period share one store, and so one client.
/// </remarks>
public static class AzureBlobElectionExtensions
{
    /// <summary>
    /// Uses Azure Blob Storage as the store, through <see cref="AzureBlobStoreOptions.ConnectionString"/> or else the
    /// host's unkeyed <see cref="BlobServiceClient"/> or <see cref="BlobContainerClient"/>.
    /// </summary>
    /// <param name="election">The election builder.</param>
    /// <param name="configure">Sets the store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// If it has neither client, or both, it fails with an <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException"><paramref name="election"/> is null.</exception>
    public static ElectionBuilder UseAzureBlob(
        this ElectionBuilder election, Action<AzureBlobStoreOptions>? configure = null) =>
        Use(election, configure, hasClient: false, (services, options) =>
            FindContainer(services, election, options, name: null));

    /// <summary>Uses Azure Blob Storage as the store, through a named client or connection string.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="name">
    /// The service key of a <see cref="BlobServiceClient"/> or <see cref="BlobContainerClient"/>, or else the name of a
    /// connection string (<c>ConnectionStrings:name</c>). If that has no key or SAS, the host's unkeyed client is used,
    /// which must be for the same account.
    /// </param>
    /// <param name="configure">Sets the store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// If the name selects no client, or two, it fails with an <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentException">The builder is null, or the name is null or empty.</exception>
    public static ElectionBuilder UseAzureBlob(
        this ElectionBuilder election, string name, Action<AzureBlobStoreOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Use(election, configure, hasClient: false, (services, options) =>
            FindContainer(services, election, options, name));
    }

    /// <summary>Uses Azure Blob Storage as the store, through an existing client of an account.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="account">The client, whose credential and transport are used. Its retry options are not.</param>
    /// <param name="configure">Sets the store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseAzureBlob(
        this ElectionBuilder election, BlobServiceClient account, Action<AzureBlobStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(account);
        return Use(election, configure, hasClient: true, (_, options) =>
            account.GetBlobContainerClient(options.ContainerOrDefault));
    }

    /// <summary>Uses Azure Blob Storage as the store, through an existing client of a container.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="container">The client, whose credential and transport are used. Its retry options are not.</param>
    /// <param name="configure">Sets the store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseAzureBlob(
        this ElectionBuilder election, BlobContainerClient container, Action<AzureBlobStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(container);
        return election.UseAzureBlob(_ => container, configure);
    }

    /// <summary>Uses Azure Blob Storage as the store, through the client that a function returns.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="getContainer">Returns the client. It is called once, with the host's root service provider.</param>
    /// <param name="configure">Sets the store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseAzureBlob(
        this ElectionBuilder election,
        Func<IServiceProvider, BlobContainerClient> getContainer,
        Action<AzureBlobStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(getContainer);
        return Use(election, configure, hasClient: true, (services, _) => getContainer(services)
            ?? throw new ArgumentException("the function passed to UseAzureBlob returned null; return a client"));
    }

    private static ElectionBuilder Use(
        ElectionBuilder election,
        Action<AzureBlobStoreOptions>? configure,
        bool hasClient,
        Func<IServiceProvider, AzureBlobStoreOptions, BlobContainerClient> getContainer)
    {
        ArgumentNullException.ThrowIfNull(election);
        var options = new AzureBlobStoreOptions();
        configure?.Invoke(options);
        election.Services.TryAddSingleton<SharedRecordStores>();
        return election.UseStore(services =>
        {
            var name = election.Election;
            StoreOptionsErrors.ThrowIfAny<AzureBlobStoreOptions>(name, options.Validate(hasClient));
            try
            {
                var container = getContainer(services, options);
                AzureBlobStore.CheckContainer(container, options);
                return services.GetRequiredService<SharedRecordStores>().Get(
                    (AzureBlobStore.Kind, BlobErrors.GetAddress(container.Uri), options.PollPeriod),
                    () => AzureBlobStore.Create(container, new() { PollPeriod = options.PollPeriod }));
            }
            catch (ArgumentException invalid)
            {
                throw new OptionsValidationException(
                    name, typeof(AzureBlobStoreOptions), [$"Election '{name}': {invalid.Message}"]);
            }
        });
    }

    private static BlobContainerClient FindContainer(
        IServiceProvider services, ElectionBuilder election, AzureBlobStoreOptions options, string? name)
    {
        var log = HostClientLog.Create(services, "Azure Blob", "blob client");
        return new RegisteredClients(services, election.Election, options, log).Find(name);
    }
}
