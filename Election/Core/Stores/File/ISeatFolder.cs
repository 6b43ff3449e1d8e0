namespace AspireElection.Stores.Files;

/// <summary>
/// The folder of one seat. Each call is one step of the file system, and anything may happen between two of them: <see cref="TermFiles"/> and
/// <see cref="WaitingLine"/> say why no harm is done by it.
/// </summary>
internal interface ISeatFolder
{
    /// <summary>The names of the files that end so.</summary>
    ValueTask<IReadOnlyList<string>> NamesAsync(string extension);

    ValueTask<bool> ExistsAsync(string name);

    /// <summary>What a file says; null where there is none.</summary>
    ValueTask<string?> ReadAsync(string name);

    /// <summary>Makes a file, still empty; null where there is one of that name.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="locked">Whether others can see that it is open, for as long as it is. It goes when it is closed, also by the end of the process.</param>
    ValueTask<ISeatFile?> CreateAsync(string name, bool locked = false);

    /// <summary>Whether somebody has a file open that was made locked, as far as can be told.</summary>
    ValueTask<bool> IsLockedAsync(string name);

    /// <summary>Replaces a file in one step: readers see the old content or the new, never a part.</summary>
    ValueTask ReplaceAsync(string name, string text);

    ValueTask DeleteAsync(string name);

    /// <summary>Deletes a file that does no harm if it stays. Skips the file if another process prevents its deletion.</summary>
    ValueTask DeleteObsoleteAsync(string name) => DeleteAsync(name);

    /// <summary>Calls whenever something may have changed that concerns who waits or observes; some changes are not told.</summary>
    IDisposable Listen(Action changed);

    /// <summary>Somebody found news by looking that had not been told.</summary>
    void ListenAnew();
}

/// <summary>An open file: it is written to also when its name has gone, or means another one by now.</summary>
internal interface ISeatFile : IDisposable
{
    string Name { get; }

    ValueTask WriteAsync(string text);
}
