namespace AspireElection.Tests;

/// <summary>A temporary folder for one test, which is deleted on disposal.</summary>
internal sealed class LockFolder : IDisposable
{
    private static readonly TimeSpan DeleteTimeout = TimeSpan.FromSeconds(10);

    public string Path { get; } = Directory.CreateTempSubdirectory("election-test-").FullName;

    /// <summary>
    /// The environment variables that make this folder the temporary directory of a child process, on Unix and Windows.
    /// </summary>
    public string[] AsTempDirectory => [$"TMPDIR={Path}", $"TMP={Path}"];

    /// <summary>
    /// Deletes the folder with retries, because a leader writes its handover record in the background as it stops and
    /// may create a file while the folder is being deleted.
    /// </summary>
    public void Dispose()
    {
        Exception? last = null;
        if (!SpinWait.SpinUntil(() => (last = TryDelete()) is null, DeleteTimeout))
            throw last!;
    }

    private Exception? TryDelete()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
            return null;
        }
        catch (DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return exception;
        }
    }
}
