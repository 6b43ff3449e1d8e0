using System.Buffers;
using System.Text;

namespace AspireElection.Stores;

/// <summary>
/// Operations on files that other processes use concurrently, with the same results on every operating system.
/// </summary>
/// <remarks>
/// <para>
/// Windows refuses to open, replace or delete a file while another handle to it does not permit that, and refuses to
/// open a deleted file until its last handle is closed. Nodes therefore open files with <see cref="Unrestricted"/>
/// sharing. Virus scanners, indexers and backup agents may not, so a refused operation is retried for about a second.
/// </para>
/// <para>
/// A refused operation has no effect, so a retry is equivalent to a pause before the operation, which the stores
/// tolerate anywhere. If the retries are exhausted, the error is thrown: a busy file is never reported as missing.
/// </para>
/// </remarks>
internal static class SharedFile
{
    /// <summary>Lets other processes read, write, replace and delete the file while it is open.</summary>
    public const FileShare Unrestricted = FileShare.ReadWrite | FileShare.Delete;

    /// <summary>
    /// How often an operation on a busy file is retried. The delays double from 1 ms up to
    /// <see cref="MaxDelayMilliseconds"/>, and add up to about a second.
    /// </summary>
    public const int MaxRetries = 16;

    private const int MaxDelayMilliseconds = 100;

    private const int BufferSize = 64 * 1024;

    private const int SharingViolation = unchecked((int)0x80070020);
    private const int LockViolation = unchecked((int)0x80070021);
    private const int DeletePending = unchecked((int)0x8007012F);

    /// <summary>Returns the content of a file, or null if the file does not exist.</summary>
    public static string? TryRead(string path) => Retry(() =>
    {
        using var file = TryOpen(path);
        if (file is null)
            return null;

        using var reader = new StreamReader(file, Encoding.UTF8);
        return reader.ReadToEnd();
    });

    /// <summary>Returns whether a file exists and has exactly the given bytes.</summary>
    public static bool HasContent(string path, ReadOnlyMemory<byte> content) => Retry(() =>
    {
        using var file = TryOpen(path);
        if (file is null)
            return false;

        using var buffer = MemoryPool<byte>.Shared.Rent(BufferSize);
        var expected = content.Span;
        while (true)
        {
            var read = buffer.Memory.Span[..file.Read(buffer.Memory.Span)];
            if (read.IsEmpty || !expected.StartsWith(read))
                return read.IsEmpty && expected.IsEmpty;

            expected = expected[read.Length..];
        }
    });

    /// <summary>
    /// Atomically renames <paramref name="source"/> to <paramref name="destination"/>, which may exist. Both are full
    /// paths.
    /// </summary>
    public static void Replace(string source, string destination) => Retry(() =>
    {
        try
        {
            File.Move(source, destination, overwrite: true);
        }
        catch (UnauthorizedAccessException) when (OperatingSystem.IsWindows())
        {
            // File.Move fails while any process has the destination open, so a suspended reader would block the
            // leader's renewals.
            if (!WindowsRename.TryReplaceOpenFile(source, destination))
                throw;
        }
    });

    /// <summary>Deletes a file if it exists.</summary>
    public static void Delete(string path) => Retry(() => File.Delete(path));

    /// <summary>
    /// Deletes an obsolete file unless it is busy. Cleanup must not delay or fail an election, and a later cleanup
    /// finds the file again.
    /// </summary>
    public static void DeleteUnlessBusy(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception failure) when (IsBusy(failure))
        {
            // The file stays until the next cleanup.
        }
    }

    /// <summary>Runs a file operation, and retries it while Windows reports the file as busy.</summary>
    public static void Retry(Action operation) => Retry(() =>
    {
        operation();
        return true;
    });

    /// <inheritdoc cref="Retry(Action)"/>
    public static T Retry<T>(Func<T> operation) => Retry(operation, IsBusy, Sleep);

    internal static T Retry<T>(Func<T> operation, Func<Exception, bool> isBusy, Action<int> sleep)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                return operation();
            }
            catch (Exception failure) when (retries < MaxRetries && isBusy(failure))
            {
                sleep(Math.Min(1 << retries, MaxDelayMilliseconds));
            }
        }
    }

    /// <summary>
    /// Windows reports a pending delete and an open rename target as "access denied", just like missing permissions.
    /// </summary>
    internal static bool IsBusyOnWindows(Exception failure) =>
        failure is UnauthorizedAccessException or IOException
        {
            HResult: SharingViolation or LockViolation
            or DeletePending
        };

    private static FileStream? TryOpen(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, Unrestricted, bufferSize: 0);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static bool IsBusy(Exception failure) => OperatingSystem.IsWindows() && IsBusyOnWindows(failure);

    // File operations are synchronous, and the wait is for another process, which no injected clock controls.
#pragma warning disable RS0030
    private static void Sleep(int milliseconds) => Thread.Sleep(milliseconds);
#pragma warning restore RS0030
}
