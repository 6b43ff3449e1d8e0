using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Quorum.Storage;

/// <summary>
/// The data folder of one peer, with a subfolder per election. It is locked to one process, because a second process
/// with the same id could vote twice in a term.
/// </summary>
internal sealed class PeerFolder : IDisposable
{
    private readonly FileStream _lock;

    /// <exception cref="StoreUnavailableException">
    /// Another process has locked the folder, or it is not writable.
    /// </exception>
    public PeerFolder(string dataDirectory, string peer)
    {
        Root = Path.Combine(Path.GetFullPath(dataDirectory), ToFolderName(peer));
        try
        {
            FolderSync.Create(Root);
            _lock = SharedFile.Retry(() =>
                new FileStream(
                    Path.Combine(Root, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException failure) when (IsLocked(failure))
        {
            throw new StoreUnavailableException(
                $"quorum: another process has locked the folder '{Root}' of peer {peer}; " +
                "stop it, or give this node a different id or data folder",
                failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StoreUnavailableException(
                $"quorum: the folder '{Root}' cannot be used: {failure.Message.ReplaceLineEndings(" ")} "
                + "Choose a data folder that this user can create and write to.", failure);
        }
    }

    public string Root { get; }

    public string GetLogPath(string election) => Path.Combine(Root, ToFolderName(election), "log");

    public void Dispose() => _lock.Dispose();

    /// <summary>
    /// Whether the error is a lock conflict: a sharing or lock violation on Windows, or EWOULDBLOCK on Linux and macOS.
    /// </summary>
    private static bool IsLocked(IOException failure) =>
        OperatingSystem.IsWindows() ? (failure.HResult & 0xFFFF) is 32 or 33 : failure.HResult is 11 or 35;

    /// <summary>
    /// Converts a name to a folder name that is never <c>..</c> or a device name, and is unique even on
    /// case-insensitive file systems.
    /// </summary>
    private static string ToFolderName(string name) =>
        $"q-{name}~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..8]}";
}
