namespace AspireElection.Workers;

/// <summary>A folder of one test, removed with it.</summary>
internal sealed class LockFolder : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    public string Path { get; } = Directory.CreateTempSubdirectory("election-test-").FullName;

    /// <summary>The environment variables that make this folder the temporary directory of a child process, on Unix and Windows.</summary>
    public string[] AsTempDirectory => [$"TMPDIR={Path}", $"TMP={Path}"];

    /// <summary>A leader's hand-over note is written beside its end, and may come into the folder while that is being removed.</summary>
    public void Dispose()
    {
        Exception? last = null;
        if (!SpinWait.SpinUntil(() => (last = Remove()) is null, Limit))
            throw last!;
    }

    private Exception? Remove()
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
        catch (Exception busy) when (busy is IOException or UnauthorizedAccessException)
        {
            return busy;
        }
    }
}
