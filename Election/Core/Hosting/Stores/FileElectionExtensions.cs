using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Files;
using AspireElection.Timing;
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
    public static ElectionBuilder UseFile(this ElectionBuilder election, string? folder = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        return election.UseStore(_ => new FileStore(folder ?? FileStore.DefaultFolder, BootClock.Instance));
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
        return election.UseStore(_ =>
        {
            StoreOptionsErrors.ThrowIfAny<FileStoreOptions>(election.Election, options.Validate());
            return new FileStore(options.Folder);
        });
    }
}
