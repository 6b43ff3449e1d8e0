using AspireElection.Stores.Files;
using AspireElection.Timing;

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
}
