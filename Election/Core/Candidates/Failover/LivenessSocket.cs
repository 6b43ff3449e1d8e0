using System.Net.Sockets;
using System.Security.Cryptography;
using AspireElection.Stores.Files;

namespace AspireElection.Failover;

/// <summary>
/// A Unix socket that listens for as long as this process lives, so that the kernel notifies connected processes of the
/// same user when it exits. It accepts no connection and sends no data. An owner file next to it identifies the
/// process, for followers that start watching after the exit.
/// </summary>
/// <remarks>
/// The socket's name is the prefix of each incarnation's nonce, which every store already records. Linux only, because
/// the owner is verified through <c>/proc</c>.
/// </remarks>
internal sealed class LivenessSocket : ILivenessChannel
{
    /// <summary>
    /// The length of a liveness socket's name, and of the rest of the incarnation nonce that it prefixes.
    /// </summary>
    public const int Length = 12;

    private const int Backlog = 4096;

    /// <summary>
    /// The liveness files of exited processes are evidence of their exit, so only the oldest are deleted.
    /// </summary>
    private const int MaxRetainedProcesses = 500;

    /// <summary>
    /// This process's liveness socket, which is never closed. The static reference keeps it from being finalized.
    /// </summary>
    private static readonly Lazy<(string Name, Socket Socket)?> Own = new(Open);

    public string? OwnName => Own.Value?.Name;

    /// <summary>Extracts the socket name from an incarnation, or returns null if it has none.</summary>
    public static string? NameIn(string incarnation) =>
        incarnation[(incarnation.LastIndexOf('.') + 1)..] is { Length: 2 * Length } nonce &&
            nonce.All(char.IsAsciiHexDigitLower)
            ? nonce[..Length]
            : null;

    public static UnixDomainSocketEndPoint EndPointOf(string name) => new(Path.Combine(Folder, name));

    /// <summary>
    /// Reads the liveness socket's owner file. Null if the owning process is not visible from this one.
    /// </summary>
    public static ProcessIdentity? OwnerOf(string name)
    {
        try
        {
            // The leader usually runs on another machine, and an exception would slow down every handover.
            return File.Exists(OwnerFilePath(name))
                ? ProcessIdentity.Parse(File.ReadAllText(OwnerFilePath(name)))
                : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public bool HasExited(string name) => OwnerOf(name)?.HasExited() == true;

    public async Task<Func<bool>?> WaitForCloseAsync(string name)
    {
        // Without a usable owner file, the process runs on another machine, in another container or as another user.
        if (OwnerOf(name) is not { } process)
            return null;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(EndPointOf(name));
            // No data is ever sent on the liveness socket, so the receive completes only when the socket closes.
            await socket.ReceiveAsync(new byte[1]);
        }
        catch (SocketException exception)
            when (exception.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
        {
            // The liveness socket closed before or during the connection.
        }

        return process.HasExited;
    }

    internal static string OwnerFilePath(string name) => Path.Combine(Folder, name + ".process");

    private static string Folder => Path.Combine(Path.GetTempPath(), $"aspire-election-alive-{Environment.UserName}");

    private static (string Name, Socket Socket)? Open()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            PrivateFolder.Ensure(Folder);
            DeleteOldFiles();
            var name = RandomNumberGenerator.GetHexString(Length, lowercase: true);
            socket.Bind(EndPointOf(name));
            socket.Listen(Backlog);
            File.WriteAllText(OwnerFilePath(name), ProcessIdentity.Of(Environment.ProcessId).ToString());
            return (name, socket);
        }
        catch (Exception exception)
            when (exception is SocketException or IOException or UnauthorizedAccessException
                or StoreUnavailableException or ArgumentException)
        {
            // The socket folder is unusable, or its path is too long for a Unix socket. Failover then waits for the
            // lease to expire.
            socket.Dispose();
            return null;
        }
    }

    /// <summary>
    /// Deletes the oldest liveness files. If one belongs to a live process, its followers merely wait for its lease to
    /// expire instead of detecting its exit.
    /// </summary>
    private static void DeleteOldFiles()
    {
        foreach (var file in new DirectoryInfo(Folder)
            .EnumerateFiles()
            .OrderByDescending(f => f.LastWriteTimeUtc)
            .Skip(2 * MaxRetainedProcesses)
            .ToList())
            file.Delete();
    }
}
