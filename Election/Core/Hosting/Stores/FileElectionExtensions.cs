using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Files;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods for running an election on the file store.</summary>
public static class FileElectionExtensions
{
    /// <summary>
    /// Uses the file store, which elects a leader among the processes of one machine and needs no server.
    /// </summary>
    /// <param name="election">The election builder.</param>
    /// <param name="folder">
    /// A local folder that all nodes share. The default is <see cref="FileStore.DefaultFolder"/>.
    /// </param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// In a container outside the Development environment, the host fails to start with an
    /// <see cref="OptionsValidationException"/> if there is no folder.
    /// </remarks>
    public static ElectionBuilder UseFile(this ElectionBuilder election, string? folder = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        return election.UseStore(services => CreateStore(services, election.Election, folder));
    }

    /// <summary>
    /// Uses the file store with the given options. It elects a leader among the processes of one machine and needs no
    /// server.
    /// </summary>
    /// <param name="election">The election builder.</param>
    /// <param name="configure">Sets the file store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder UseFile(this ElectionBuilder election, Action<FileStoreOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new FileStoreOptions();
        configure(options);
        return election.UseStore(services =>
        {
            StoreOptionsErrors.ThrowIfAny<FileStoreOptions>(election.Election, options.Validate());
            return CreateStore(services, election.Election, options.Folder);
        });
    }

    private static FileStore CreateStore(IServiceProvider services, string election, string? folder)
    {
        var isDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        if (folder is null && !isDevelopment && ContainerSigns.Find() is { } sign)
        {
            throw StoreOptionsErrors.Create<FileStoreOptions>(
                election,
                $"{nameof(FileStoreOptions.Folder)} is not set, and this process runs in a container ({sign}), so " +
                "each replica would lead in its own temporary folder; pass UseFile a folder on a volume that all " +
                "nodes share, or choose another store. To try it in one container, use the Development environment");
        }

        return new FileStore(folder);
    }
}
