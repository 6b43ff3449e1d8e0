namespace AspireElection.Stores.Files;

/// <summary>Options of the file store. They must be the same on every node of an election.</summary>
public sealed class FileStoreOptions
{
    /// <summary>
    /// A local folder that all nodes share, which is created if it does not exist. The default, null, is
    /// <see cref="FileStore.DefaultFolder"/>.
    /// </summary>
    public string? Folder { get; set; }

    internal IEnumerable<string> Validate()
    {
        if (Folder is null)
            yield break;
        if (string.IsNullOrWhiteSpace(Folder))
            yield return $"{nameof(Folder)} is empty; set it to a local folder that all nodes share";
        else if (FileStore.FindFolderProblem(Folder) is { } problem)
            yield return $"{nameof(Folder)} is invalid: {problem}";
    }
}
