using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace AspireElection.Stores.Files;

/// <summary>
/// The root folder of a file store. Defines its layout, replaces files atomically and translates I/O errors.
/// </summary>
internal sealed class StoreFolder
{
    private const int WindowsAlreadyExists = unchecked((int)0x800700B7);
    private const int WindowsInvalidName = unchecked((int)0x8007007B);
    private const int WindowsInvalidDirectory = unchecked((int)0x8007010B);

    private static readonly TimeSpan OrphanAge = TimeSpan.FromHours(1);

    /// <summary>
    /// Identifies this process in file names. It is random because two containers that share the folder may both have
    /// process ID 1.
    /// </summary>
    private static readonly string ProcessNonce = Guid.NewGuid().ToString("N")[..12];
    private static long _nameCounter;

    private readonly TimeProvider _clock;
    private readonly string _temporary;
    private int _swept;
    private readonly bool _isDefault;
    private bool _isLocal;

    public StoreFolder(string directory, TimeProvider clock)
    {
        _clock = clock;
        _isDefault = directory == FileStore.DefaultFolder;
        Root = Path.Combine(Path.GetFullPath(directory), "aspire-election");
        Leases = Path.Combine(Root, "seats");
        _temporary = Path.Combine(Root, "tmp");
    }

    /// <summary>Returns the file system type of a folder.</summary>
    public Func<string, string> TypeOf { get; init; } = NetworkFolder.TypeOf;

    /// <summary>
    /// The store's root is a dedicated subfolder, because the configured folder may be the system's temporary folder.
    /// </summary>
    public string Root { get; }

    /// <summary>
    /// The folder of the leases, which is the only one that is watched for changes. It has one subfolder per election,
    /// with the term files and waiter files.
    /// </summary>
    public string Leases { get; }

    public string LeaseOf(string election) => Path.Combine(Leases, NameOf(election));

    public string MembersOf(string election) => Path.Combine(Root, "members", NameOf(election));

    public string LedgerOf(string election) => Path.Combine(Root, "ledger", NameOf(election));

    /// <summary>
    /// Converts a name to a file name that is never <c>..</c> or a device name, and is unique even on a
    /// case-insensitive file system.
    /// </summary>
    public static string NameOf(string name) => $"e-{ValidateName(name)}~{Digest(name, 8)}";

    /// <summary>Validates a name. Every name must pass this check before it becomes part of a path.</summary>
    public static string ValidateName(string name) => UntrustedText.IsName(name)
        ? name
        : throw new ArgumentException(
            $"'{name}' is not a valid name. Use 1 to 128 characters of A-Z a-z 0-9 . _ -", nameof(name));

    public static string Digest(string text, int characters) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..characters];

    /// <summary>Returns a file name that is unique across all processes.</summary>
    public static string UniqueName() =>
        string.Create(CultureInfo.InvariantCulture, $"{ProcessNonce}.{Interlocked.Increment(ref _nameCounter)}");

    /// <summary>Replaces a text file atomically.</summary>
    public void Replace(string path, string text, bool durable = false) =>
        Replace(path, Encoding.UTF8.GetBytes(text), durable);

    /// <summary>Replaces a file atomically, so that readers see either the old or the new content.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="content">The new content.</param>
    /// <param name="durable">Whether the content must survive a machine crash.</param>
    public void Replace(string path, ReadOnlySpan<byte> content, bool durable)
    {
        Directory.CreateDirectory(_temporary);
        Sweep();
        var temporary = Path.Combine(_temporary, UniqueName());
        try
        {
            using (var stream = new FileStream(temporary, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                stream.Write(content);
                if (durable)
                    stream.Flush(flushToDisk: true);
            }

            SharedFile.Replace(temporary, path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Delete the temporary file. Otherwise every failed renewal would leave one behind, and keep a full disk
            // full.
            SharedFile.DeleteUnlessBusy(temporary);
            throw;
        }
    }

    /// <summary>Whether the cause of a failure is the path or its permissions, so that waiting does not help.</summary>
    public static bool IsPermanent(Exception? cause) =>
        cause is null or UnauthorizedAccessException or DirectoryNotFoundException or FileNotFoundException
            or PathTooLongException
            or IOException { HResult: WindowsAlreadyExists or WindowsInvalidName or WindowsInvalidDirectory };

    /// <summary>Lists the names of the files with the given extension, or none if the folder does not exist.</summary>
    public static IReadOnlyList<string> Names(string folder, string extension)
    {
        try
        {
            return SharedFile.Retry(() =>
                Directory.EnumerateFiles(folder, "*" + extension).Select(path => Path.GetFileName(path)).ToList());
        }
        catch (DirectoryNotFoundException)
        {
            // The folder has not been created yet, or the store was wiped.
            return [];
        }
    }

    /// <summary>Runs an operation synchronously and returns a completed task.</summary>
    public ValueTask Run(Action step) => Use(() =>
    {
        step();
        return ValueTask.CompletedTask;
    });

    public T Use<T>(Func<T> use)
    {
        if (!_isLocal && TypeOf(Root) is var type && NetworkFolder.IsNetworkType(type))
        {
            throw new StoreUnavailableException(
                $"the election folder '{Root}' is on a network file system ({type}), which could cause two leaders. " +
                "Choose a folder on a local disk, or another store.");
        }

        try
        {
            if (_isDefault && !_isLocal)
                PrivateFolder.Ensure(FileStore.DefaultFolder);
            _isLocal = true;
            return use();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StoreUnavailableException(
                $"the election folder '{Root}' cannot be used: {failure.Message.ReplaceLineEndings(" ")} "
                + AdviceFor(failure), failure);
        }
    }

    private static string AdviceFor(Exception failure) => failure switch
    {
        { InnerException: JsonException } => "Restore the file, or delete it to start with an empty ledger.",
        _ when IsPermanent(failure) => "Choose a folder that this user may create and write.",
        _ => "Check that the disk is writable and has free space, and that no other application locks these files.",
    };

    /// <summary>
    /// Deletes temporary files left by processes that died while writing. The wall clock affects only this cleanup.
    /// </summary>
    private void Sweep()
    {
        if (Interlocked.Exchange(ref _swept, 1) != 0)
            return;
        var oldest = (_clock.GetUtcNow() - OrphanAge).UtcDateTime;
        foreach (var path in Directory.EnumerateFiles(_temporary))
        {
            if (File.GetLastWriteTimeUtc(path) < oldest)
                SharedFile.DeleteUnlessBusy(path);
        }
    }
}
