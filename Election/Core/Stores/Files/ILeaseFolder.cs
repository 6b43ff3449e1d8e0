namespace AspireElection.Stores.Files;

/// <summary>
/// The folder that holds one lease. Each call is a single file system operation, and other processes can act between
/// any two calls. <see cref="TermFiles"/> and <see cref="WaitQueue"/> explain why that is safe.
/// </summary>
internal interface ILeaseFolder
{
    /// <summary>Lists the names of the files with the given extension.</summary>
    ValueTask<IReadOnlyList<string>> ListAsync(string extension);

    ValueTask<bool> ExistsAsync(string name);

    /// <summary>Returns the content of a file, or null if it does not exist.</summary>
    ValueTask<string?> ReadAsync(string name);

    /// <summary>Creates an empty file, or returns null if it already exists.</summary>
    /// <param name="name">The file name.</param>
    /// <param name="locked">
    /// Whether to lock the file while it is open, so that other processes can detect its owner. A locked file is
    /// deleted when it is closed, including by process exit.
    /// </param>
    ValueTask<ILeaseFile?> CreateAsync(string name, bool locked = false);

    /// <summary>
    /// Returns whether a file that was created locked is still open, as far as that can be determined.
    /// </summary>
    ValueTask<bool> IsLockedAsync(string name);

    /// <summary>Replaces a file atomically, so that readers see either the old or the new content.</summary>
    ValueTask ReplaceAsync(string name, string text);

    ValueTask DeleteAsync(string name);

    /// <summary>
    /// Deletes a file that does no harm if it stays. Skips the file if another process prevents its deletion.
    /// </summary>
    ValueTask DeleteObsoleteAsync(string name) => DeleteAsync(name);

    /// <summary>
    /// Calls <paramref name="changed"/> when something may have changed for waiters or observers. Some changes are not
    /// reported.
    /// </summary>
    IDisposable Listen(Action changed);

    /// <summary>Restarts notifications after a poll found a change that was not reported.</summary>
    void RestartListening();
}

/// <summary>
/// An open file. Writes go to this file even if its name has been deleted or now refers to another file.
/// </summary>
internal interface ILeaseFile : IDisposable
{
    string Name { get; }

    ValueTask WriteAsync(string text);
}
