using System.Net.Sockets;
using System.Security.Cryptography;
using AspireElection.Stores.Files;

namespace AspireElection.Neighbours;

/// <summary>
/// A socket by which other processes of this machine and user learn that this one has ended: it listens as long as the process lives, and the
/// kernel tells whoever is connected. Nobody is ever let in, and nothing is said. Beside it lies a note that says whose it is, for those who come
/// when the process has ended already.
/// </summary>
/// <remarks>
/// Its name leads the nonce of each incarnation, which every store carries anyway. Linux alone: only there it can be seen whose socket it is.
/// </remarks>
internal static class LifeSocket
{
    /// <summary>Of a name, and of a nonce without one.</summary>
    public const int Length = 12;

    private const int Waiting = 4096;

    /// <summary>What dead processes leave is how a later one learns of their end: only the oldest is taken away.</summary>
    private const int MostLeftOvers = 500;

    /// <summary>Never closed, and kept here from the collector.</summary>
    private static readonly Lazy<(string Name, Socket Socket)?> Own = new(Open);

    /// <summary>That of this process; null where it has none. Then others wait for its leases, as for a process of another machine.</summary>
    public static string? Name => Own.Value?.Name;

    /// <summary>The name in an incarnation; null for a process that has none, as of an earlier version.</summary>
    public static string? In(string incarnation) =>
        incarnation[(incarnation.LastIndexOf('.') + 1)..] is { Length: 2 * Length } nonce && nonce.All(char.IsAsciiHexDigitLower) ? nonce[..Length] : null;

    public static UnixDomainSocketEndPoint At(string name) => new(Path.Combine(Folder, name));

    /// <summary>Whose socket it is, as its process has noted; null for one that is not seen from here.</summary>
    public static SeenProcess? OwnerOf(string name)
    {
        try
        {
            // Mostly it is of another machine, and an exception would slow each hand-over.
            return File.Exists(NotePath(name)) ? SeenProcess.Parse(File.ReadAllText(NotePath(name))) : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    internal static string NotePath(string name) => Path.Combine(Folder, name + ".process");

    private static string Folder => Path.Combine(Path.GetTempPath(), $"aspire-election-alive-{Environment.UserName}");

    private static (string Name, Socket Socket)? Open()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            OwnFolder.Ensure(Folder);
            Tidy();
            var name = RandomNumberGenerator.GetHexString(Length, lowercase: true);
            socket.Bind(At(name));
            socket.Listen(Waiting);
            File.WriteAllText(NotePath(name), SeenProcess.Of(Environment.ProcessId).ToString());
            return (name, socket);
        }
        catch (Exception exception) when (exception is SocketException or IOException or UnauthorizedAccessException or StoreUnavailableException or ArgumentException)
        {
            // No such folder here, or its path is too long for a socket: leases decide.
            socket.Dispose();
            return null;
        }
    }

    /// <summary>Takes away the oldest of what dead processes have left. One that lives has its socket, whatever becomes of the file: others then wait for its lease.</summary>
    private static void Tidy()
    {
        foreach (var file in new DirectoryInfo(Folder).EnumerateFiles().OrderByDescending(f => f.LastWriteTimeUtc).Skip(2 * MostLeftOvers).ToList())
            file.Delete();
    }
}
